/**
 * The open format of the event store, and the export that writes it from a consistent cut.
 * docs/journal/export-format.md specifies the format, and docs/internals/decisions/migration.md has
 * the design.
 */
package io.pekkoraft.internal.recovery.export;
