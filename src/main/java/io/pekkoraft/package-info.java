/**
 * For the author of a state machine: {@code StateMachine}, its commands, queries and effects, and
 * the errors of a request.
 *
 * <p>{@code io.pekkoraft.javadsl} spawns a group that runs the state machine. An application of
 * Pekko Persistence needs neither package, and begins at {@code io.pekkoraft.store.javadsl}.
 */
@NullMarked
package io.pekkoraft;

import org.jspecify.annotations.NullMarked;
