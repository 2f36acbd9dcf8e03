/**
 * Sends snapshots from a leader to a follower in chunks (§7, Figure 13; thesis §5). {@code
 * SnapshotStorage} is the interface to the files.
 *
 * <p>May depend on the value types in {@code io.pekkoraft} and on {@code internal.common.util}. The
 * package does no I/O and starts no threads.
 */
package io.pekkoraft.internal.raft.rules.snapshot;
