/**
 * The API for writing a replicated state machine: {@code StateMachine}, its commands, queries and
 * effects, and the exceptions with which a request can fail.
 *
 * <p>A state machine runs in a <em>group</em>, which is one Raft cluster. The members of a group
 * are called <em>peers</em>. Use {@code io.pekkoraft.javadsl} to spawn a group. An application that
 * only uses Pekko Persistence rarely needs either of these two packages; its entry point is {@code
 * io.pekkoraft.store.javadsl}.
 */
@NullMarked
package io.pekkoraft;

import org.jspecify.annotations.NullMarked;
