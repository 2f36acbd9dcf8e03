/**
 * Reads an export, the JSON Lines file that {@code pekko-raft export} writes, as a source of an
 * import, in {@code ExportSource}. A user may have edited or written the file, so each line is
 * checked, and {@code FeedEdits} finds the projections that the edits concern. This package uses
 * the pipeline in its parent, and no other source.
 */
package io.pekkoraft.tool.migration.file;
