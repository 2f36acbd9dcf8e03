/**
 * Reads the tables of pekko-persistence-cassandra as the source of an import ({@code migrate
 * from-cassandra}). The entry point is {@code CassandraSource}. {@code CassandraHistory} reconciles
 * the journal table with the table of tagged events, and {@code CassandraTimeline} converts
 * time-based UUIDs into numeric offsets. This package depends on the import pipeline in its parent
 * package, but not on the other sources.
 */
package io.pekkoraft.tool.migration.cassandra;
