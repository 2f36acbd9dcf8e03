/**
 * Persists the term, the vote and the log (persistent state in Figure 2 of the Raft paper) as
 * events of a Pekko Persistence actor, and writes and reads snapshots (§7) on threads that may
 * block.
 *
 * <p>May depend on {@code internal.common.pekko}, the value types in {@code io.pekkoraft}, {@code
 * internal.raft.protocol}, the rules in {@code internal.raft.rules.apply}, {@code
 * internal.raft.rules.log}, {@code internal.raft.rules.membership}, {@code
 * internal.raft.rules.session}, {@code internal.raft.rules.snapshot}, {@code
 * internal.raft.snapshotfile} and {@code internal.common.util}, and Pekko Persistence.
 */
package io.pekkoraft.internal.raft.persistence;
