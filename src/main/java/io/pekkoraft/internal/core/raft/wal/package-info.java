/**
 * The embedded journal: a plugin for Pekko Persistence. The events of all persistent actors of an
 * actor system are appended to one write-ahead log, which is split into segment files. Waiting
 * writes are committed in one batch, with one sync (group commit).
 *
 * <p>A write is acknowledged once it is on disk. Missing or damaged events are reported as errors.
 *
 * <p>Implements no part of Raft.
 */
package io.pekkoraft.internal.core.raft.wal;
