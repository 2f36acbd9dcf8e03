/**
 * The continuous archive: base backups, and the batches between them. {@code Archiver} writes the
 * segments, after {@code Takeover} has let it. {@code Maintenance} takes the bases, checks and
 * expires. Each segment has an {@code Index} of the whole archive, from which {@code Catalog} plans
 * a restore, and {@code RollForward} reads it. docs/internals/decisions/archive.md has the design.
 */
package io.pekkoraft.internal.archive;
