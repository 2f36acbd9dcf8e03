/**
 * Stores snapshots as files (§7). A file gets its final name when it is complete and synced, and
 * does not change afterwards.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}, on {@code internal.raft.rules.snapshot}
 * and on {@code internal.common.files}.
 */
package io.pekkoraft.internal.raft.snapshotfile;
