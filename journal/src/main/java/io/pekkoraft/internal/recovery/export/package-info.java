/**
 * Exports the event store to an open format, JSON Lines, that other tools can read and that can be
 * imported again. An export is written from a consistent cut, which is the state of the whole store
 * at one instant. {@code ExportLine} defines the lines, and {@code Exporter} produces them.
 *
 * <p>docs/journal/export.md specifies the format, and docs/internals/decisions.md describes the
 * design.
 */
package io.pekkoraft.internal.recovery.export;
