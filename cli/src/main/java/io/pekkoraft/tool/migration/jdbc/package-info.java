/**
 * Copies data from and to the tables of pekko-persistence-jdbc. An import into this library's event
 * store may run several times, and reads the tables in one of two ways. {@code JdbcSource} lets
 * PostgreSQL compute a compact summary of each persistence id's rows, so that a run fetches only
 * the ids that have changed. {@code JdbcRowSource} reads all rows in each run, and is used for the
 * other databases and for the legacy schema. {@code CopyToJdbc} copies the event store back into
 * PostgreSQL. This package depends on the import pipeline in its parent package, but not on the
 * sibling packages {@code cassandra} and {@code file}.
 */
package io.pekkoraft.tool.migration.jdbc;
