/**
 * The rules for sending a snapshot from a leader to a follower in chunks (§7, Figure 13; thesis
 * §5). {@code SnapshotSender} implements the leader's side and {@code SnapshotReceiver} the
 * follower's side. {@code SnapshotStorage} is the interface to the snapshot files.
 */
package io.pekkoraft.internal.core.raft.rules.snapshot;
