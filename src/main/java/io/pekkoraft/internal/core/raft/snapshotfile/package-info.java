/**
 * Stores the snapshots of a Raft peer as files (§7), one file for each snapshot. A snapshot is
 * written under a temporary name, and is renamed to its final name once it is complete and synced
 * to disk. The file does not change afterward.
 */
package io.pekkoraft.internal.core.raft.snapshotfile;
