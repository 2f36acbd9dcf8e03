/**
 * Sends snapshots from a leader to a follower in chunks (§7, Figure 13; thesis §5). {@code
 * SnapshotStorage} is the interface to the files.
 */
package io.pekkoraft.internal.core.raft.rules.snapshot;
