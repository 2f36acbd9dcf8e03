/**
 * The classes with which {@code pekko-raft migrate} copies events, snapshots and durable states
 * from another journal (the source) into the event store (the target), which is this library's
 * replicated storage for Pekko Persistence. Start reading at {@code JournalImport}.
 *
 * <p>The packages {@code jdbc}, {@code cassandra} and {@code file} each implement {@code
 * MigrationSource}, and this package does not depend on them. Payloads stay serialized, so the
 * application's classes are not needed. Only the command-line tool uses these packages, and their
 * methods may block.
 */
package io.pekkoraft.tool.migration;
