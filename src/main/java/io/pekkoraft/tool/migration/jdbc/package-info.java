/**
 * Copies from and to the tables of pekko-persistence-jdbc. {@code JdbcSource} lets PostgreSQL
 * compute the fingerprints, so a run fetches only the changed ids. {@code JdbcRowSource} reads the
 * other databases and schemas as a whole. {@code CopyToJdbc} is the way back to PostgreSQL. This
 * package uses the pipeline in its parent, and no other source.
 */
package io.pekkoraft.tool.migration.jdbc;
