/**
 * Takes full backups of a running cluster, and restores them as a new cluster. The archive (the
 * continuous backup) also contains full backups, and uses this package to take and restore them.
 * The design is explained in docs/internals/decisions.md.
 *
 * <p>Start with {@code BackupDirectory}, which describes what is stored. When a backup is taken,
 * {@code ConsistentCut} determines the state of all event groups (the Raft groups that store the
 * event store's entities) at one instant, {@code BackupSource} reads the groups' database
 * checkpoints, {@code BackupStream} sends the files, and {@code BackupWriter} stores them. During a
 * restore, {@code StagedGroups} turns the files back into databases, and {@code RestoredPeers}
 * writes the rest of a data directory (the directory that holds a node's data). The package {@code
 * standby} runs these steps for every restore of a cluster, not only for a standby cluster (a
 * restore that keeps applying new writes from the archive).
 */
package io.pekkoraft.internal.recovery.backup;
