/**
 * Persists the term, the vote and the log (persistent state in Figure 2 of the Raft paper) as
 * events of a Pekko Persistence actor, and writes and reads snapshots (§7) on threads that may
 * block.
 *
 * <p>May depend on {@code internal.pekko}, the value types in {@code io.pekkoraft}, {@code
 * internal.protocol}, the rules in {@code internal.apply}, {@code internal.log}, {@code
 * internal.membership}, {@code internal.session}, {@code internal.snapshot}, {@code
 * internal.snapshot.file} and {@code internal.util}, and Pekko Persistence.
 */
package io.pekkoraft.internal.storage;
