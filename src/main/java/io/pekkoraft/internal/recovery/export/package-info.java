/**
 * The open format of the event store, and the export that writes it from a consistent cut.
 * docs/guide/export-format.md specifies the format, and docs/internals/decisions/export.md has the
 * design.
 */
package io.pekkoraft.internal.recovery.export;
