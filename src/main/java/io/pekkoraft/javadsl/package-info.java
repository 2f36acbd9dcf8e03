/**
 * The API for applications that replicate their own {@code StateMachine} with Raft. A
 * <em>group</em> is one Raft cluster, and a <em>peer</em> is one member of a group, which runs as
 * an actor.
 *
 * <p>{@code RaftGroup} spawns a group and sends requests to it, and {@code RaftAdmin} administers
 * the group. {@code RaftClient} uses a client session to retry commands safely (thesis §6.3).
 * {@code Raft} creates the behavior of a single peer, for applications that supervise their peers
 * themselves.
 */
@NullMarked
package io.pekkoraft.javadsl;

import org.jspecify.annotations.NullMarked;
