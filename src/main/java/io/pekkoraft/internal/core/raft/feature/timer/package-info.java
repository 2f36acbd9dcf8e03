/**
 * Fires the timers that a state machine has started. A timer holds a command that is applied after
 * a delay or at a given instant. The leader appends a log entry for each timer that is due, so all
 * peers apply the timer's command at the same index. The replicated table of pending timers is in
 * the package {@code rules.time}.
 */
package io.pekkoraft.internal.core.raft.feature.timer;
