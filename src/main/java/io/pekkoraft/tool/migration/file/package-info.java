/**
 * Reads an export, the JSON Lines file that {@code pekko-raft export} writes, as a source of an
 * import, in {@code ExportSource}. A user may have edited or written the file, so each line is
 * checked, and an edited file is imported without its projections. This package uses the pipeline
 * in its parent, and no other source.
 */
package io.pekkoraft.tool.migration.file;
