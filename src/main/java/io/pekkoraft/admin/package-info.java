/**
 * For monitoring and administration: the status of a peer and of a projection, events, problems,
 * and changes of the membership.
 *
 * <p>These are values. {@code RaftGroup.admin()} returns those of a group, and {@code RaftStore}
 * those of the event store.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.admin;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
