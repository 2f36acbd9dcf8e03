/**
 * The value types for monitoring and administration: the status of a peer (a member of a Raft
 * group) and of a projection, monitoring events, problems, and membership changes.
 *
 * <p>{@code RaftGroup.admin()} returns these values for a single Raft group, and {@code RaftStore}
 * returns them for the event store.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.admin;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
