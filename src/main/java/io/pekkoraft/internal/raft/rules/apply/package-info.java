/**
 * Applies committed entries to the state machine in the order of the log (§5.3), and caches the
 * replies of client sessions (thesis §6.3).
 *
 * <p>May depend on {@code internal.raft.rules.log}, {@code internal.raft.rules.session} and {@code
 * internal.common.util}. No I/O and no threads.
 */
package io.pekkoraft.internal.raft.rules.apply;
