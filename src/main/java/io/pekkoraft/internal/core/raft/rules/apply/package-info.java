/**
 * Applies committed entries to the state machine in the order of the log (§5.3), and caches the
 * replies of client sessions (thesis §6.3).
 */
package io.pekkoraft.internal.core.raft.rules.apply;
