/**
 * Reads an export, the JSON Lines file that {@code pekko-raft ctl export} writes, as the source of
 * an import ({@code migrate from-export}). The entry point is {@code ExportSource}. A user may have
 * edited or written the file, so each line is validated. The file also contains the stored offsets
 * and data of the projections. These are not imported if the import detects that entities were
 * renamed, or that events or states were edited, because a projection would continue from its
 * stored offset and never see the edits before that offset. This package depends on the import
 * pipeline in its parent package, but not on the other sources.
 */
package io.pekkoraft.tool.migration.file;
