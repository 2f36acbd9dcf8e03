/**
 * Takes a consistent cut of a running cluster, streams it, stores it as a directory, and founds a
 * new cluster from that directory. docs/internals/decisions/backup.md has the design.
 */
package io.pekkoraft.internal.backup;
