/**
 * The continuous archive: base backups, and the batches between them. {@code Archiver} and {@code
 * BaseBackups} write it, {@code Catalog} says what it can restore, and {@code RollForward} reads
 * it. docs/internals/decisions/backup.md has the design.
 */
package io.pekkoraft.internal.admin.archive;
