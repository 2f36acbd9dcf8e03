/**
 * The entry points of the Java API. {@code RaftGroup} spawns a group and sends requests to it, and
 * {@code RaftAdmin} administers the group. {@code RaftClient} retries commands safely in a session
 * (thesis §6.3). {@code Raft} creates the behavior of a single peer.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}, on {@code journal} and on internal
 * packages. No public signature contains an internal type.
 */
@NullMarked
package io.pekkoraft.javadsl;

import org.jspecify.annotations.NullMarked;
