/**
 * Fires the timers of a state machine. The leader appends an entry for each timer that is due, so
 * all peers apply its command at the same index. The replicated table of timers is in {@code
 * rules.time}.
 */
package io.pekkoraft.internal.core.raft.feature.timer;
