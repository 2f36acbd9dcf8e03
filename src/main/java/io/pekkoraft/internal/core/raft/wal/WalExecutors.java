package io.pekkoraft.internal.core.raft.wal;

import java.util.concurrent.Executor;

/**
 * The executors on which a journal reads and writes its files.
 *
 * @param writer writes and syncs while the disk is fast. It is the dispatcher of the journal's
 *     actor, which saves a thread switch for each write
 * @param slowWriter writes and syncs while the disk is slow, so that the syncs do not delay the
 *     other actors on the dispatcher of {@code writer}
 * @param readers replays events, and reopens the journal after a failure
 */
record WalExecutors(Executor writer, Executor slowWriter, Executor readers) {}
