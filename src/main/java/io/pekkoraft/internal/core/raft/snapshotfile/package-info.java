/**
 * Stores snapshots as files (§7). A file gets its final name when it is complete and synced, and
 * does not change afterwards.
 */
package io.pekkoraft.internal.core.raft.snapshotfile;
