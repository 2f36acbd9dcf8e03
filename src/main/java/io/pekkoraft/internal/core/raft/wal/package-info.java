/**
 * The embedded journal, a Pekko Persistence plugin ({@code pekko-raft.local-journal}) that stores
 * events on the node's local disk and does not replicate them. By default, Raft peers persist their
 * term, vote and log entries in this journal.
 *
 * <p>Each actor system has one write-ahead log (WAL), to which the plugin appends the events of all
 * its persistent actors. The log is split into segment files. Writes that are waiting at the same
 * time are normally written as one batch, with one sync (group commit). A write is acknowledged
 * once it is on disk. A replay fails if it finds that an event is missing or corrupt.
 *
 * <p>This package implements no part of the Raft algorithm. Here, "log" means the write-ahead log,
 * not a Raft log.
 */
package io.pekkoraft.internal.core.raft.wal;
