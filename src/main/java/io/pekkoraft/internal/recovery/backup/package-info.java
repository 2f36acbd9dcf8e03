/**
 * Full backups of a running cluster, and their restore as a new cluster. The archive uses both for
 * its base backups. docs/internals/decisions/recovery.md has the reasons for the design.
 *
 * <p>Read {@code BackupDirectory} first, for what is stored. To make a backup, {@code
 * ConsistentCut} fixes one instant of all groups, {@code BackupSource} reads their checkpoints,
 * {@code BackupStream} sends them, and {@code BackupWriter} stores them. {@code StagedGroups} turns
 * the files into databases again, and {@code RestoredPeers} writes the rest of a data directory.
 * The package {@code standby} runs these steps for every restore.
 */
package io.pekkoraft.internal.recovery.backup;
