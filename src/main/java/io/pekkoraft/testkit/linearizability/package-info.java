/**
 * Checks whether a history of calls and replies is linearizable, with the state machine as the
 * specification (Herlihy and Wing 1990).
 *
 * <p>Depends on the state machine API in {@code io.pekkoraft}, but not on the simulator, so it can
 * also check histories of real clusters.
 */
package io.pekkoraft.testkit.linearizability;
