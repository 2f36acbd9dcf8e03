/**
 * Applies committed entries to the application's state machine in log order (§5.3), and caches the
 * replies to the commands of client sessions (thesis §6.3). This package also handles the timers
 * that commands start (a timer schedules a command for later) and the values that commands publish
 * to subscribers. {@code Applier} is the entry point.
 */
package io.pekkoraft.internal.core.raft.rules.apply;
