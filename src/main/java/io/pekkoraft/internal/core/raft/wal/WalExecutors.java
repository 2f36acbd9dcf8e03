package io.pekkoraft.internal.core.raft.wal;

import java.util.concurrent.Executor;

/**
 * The executors on which the embedded journal reads and writes its files. The embedded journal is
 * the library's Pekko Persistence plugin for the local disk.
 *
 * @param writer the executor that normally writes and syncs while the disk is fast. It is the
 *     dispatcher of the journal's actor, which saves a thread switch for each write
 * @param slowWriter the executor that writes and syncs while the disk is slow (see {@link
 *     SyncSpeed}), so that the syncs do not delay the other actors on the {@code writer}
 *     dispatcher. It is also used if that dispatcher's threads must not block
 * @param readers the executor that replays events, and that reopens the journal after a failure
 */
record WalExecutors(Executor writer, Executor slowWriter, Executor readers) {}
