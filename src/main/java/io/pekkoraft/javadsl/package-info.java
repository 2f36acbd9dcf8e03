/**
 * For an application that replicates its own {@code StateMachine}. {@code RaftGroup} spawns a group
 * and sends requests to it, and {@code RaftAdmin} administers the group. {@code RaftClient} retries
 * commands safely in a session (thesis §6.3). {@code Raft} creates the behavior of a single peer.
 */
@NullMarked
package io.pekkoraft.javadsl;

import org.jspecify.annotations.NullMarked;
