/**
 * Reads a keyspace of pekko-persistence-cassandra as a source of an import, in {@code
 * CassandraSource}. {@code CassandraHistory} reconciles the tables of events and of tags, and
 * {@code CassandraTimeline} turns time-based UUIDs into numeric offsets. This package uses the
 * pipeline in its parent, and no other source.
 */
package io.pekkoraft.tool.migration.cassandra;
