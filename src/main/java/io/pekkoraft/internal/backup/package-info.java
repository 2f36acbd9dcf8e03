/**
 * Full backups of a running cluster, and their restore as a new cluster. The archive uses both for
 * its base backups. docs/internals/decisions/backup.md has the reasons for the design.
 *
 * <p>Read {@code BackupDirectory} first, for what is stored. To make a backup, {@code
 * ConsistentCut} fixes one instant of all groups, {@code BackupSource} reads it, {@code
 * BackupStream} sends it, and {@code BackupWriter} stores it. {@code Restore} and {@code
 * RestoredStore} write new data directories from it.
 */
package io.pekkoraft.internal.backup;
