/**
 * For monitoring and administration: the status of a peer and of a cluster, events, metrics, and
 * changes of the membership and the placement.
 *
 * <p>These are values. {@code RaftGroup.admin()} returns those of a group, and {@code RaftStore}
 * those of the event store.
 */
@NullMarked
package io.pekkoraft.admin;

import org.jspecify.annotations.NullMarked;
