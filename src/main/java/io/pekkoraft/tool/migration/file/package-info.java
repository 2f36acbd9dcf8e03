/**
 * Reads an export, the JSON Lines file that {@code pekko-raft ctl export} writes, as the source of
 * an import ({@code migrate from-export}). The entry point is {@code ExportSource}. A user may have
 * edited or written the file, so each line is validated. A file with renamed entities, or with
 * edited events or states, is imported without its projections. This package depends on the import
 * pipeline in its parent package, but not on the other sources.
 */
package io.pekkoraft.tool.migration.file;
