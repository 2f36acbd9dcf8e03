/**
 * The pipeline that copies events, snapshots and durable states from another journal into the event
 * store. Begin with {@code JournalImport}. The packages {@code jdbc}, {@code cassandra} and {@code
 * file} each implement its {@code MigrationSource}, and this package knows none of them. Payloads
 * stay serialized, so no class of the application is needed. Only the command line uses these
 * packages, and their methods block.
 */
package io.pekkoraft.tool.migration;
