package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write-ahead log (WAL) behind the embedded journal, {@link EmbeddedJournal}. All persistent
 * actors of an actor system that use this journal share one WAL, which stores their events in a
 * local directory. {@link GroupCommit} batches the writes, {@link SegmentedLog} appends them to
 * files called segments, and {@link EventIndex} locates the events for a replay. After it has
 * failed to write a batch, an instance rejects all writes, and {@link ReopeningWal} replaces it.
 *
 * <p>The sequence numbers of a persistence id have no gaps and no duplicates. A write that would
 * cause a gap or a duplicate is rejected, and a replay that finds a gap fails.
 *
 * <p>The future of a successful write completes on the thread that syncs the journal, so its
 * callbacks must be short or run on another executor.
 */
final class Wal implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Wal.class);
  private static final long MAX_WRITE_BYTES = 1024 * 1024 * 1024;

  private final Path directory;
  private final DirectoryLock lock;
  private final SegmentedLog log;
  private final GroupCommit commits;
  private final Executor readers;

  /**
   * Lets {@link #closeAfterReplays} wait for running replays. Each running replay holds the read
   * lock, and closing acquires the write lock.
   */
  private final ReadWriteLock replays = new ReentrantReadWriteLock();

  private volatile boolean closed;

  private Wal(
      Path directory, DirectoryLock lock, SegmentedLog log, GroupCommit commits, Executor readers) {
    this.directory = directory;
    this.lock = lock;
    this.log = log;
    this.commits = commits;
    this.readers = readers;
  }

  /**
   * Opens the WAL in the configured directory. If {@code failed} is empty and the directory does
   * not exist, this method creates it.
   *
   * @param failed the closed WAL that the new instance replaces after a failure, if any. Running
   *     actors rely on the writes that the failed WAL has acknowledged, so the directory must still
   *     contain all of these writes
   * @param metrics counts and measures the writes
   * @param onFailure called once, when the journal fails. All writes fail from then on
   * @throws WalException.NotOpened if another process or actor system has the directory open, or
   *     its files cannot be read or written
   * @throws WalException.Damaged if this method finds that acknowledged writes are missing.
   *     However, if {@code failed} is empty and only the most recent writes are missing, the WAL
   *     may instead open and record the loss (see {@link #lastLoss})
   */
  static Wal open(
      WalSettings settings,
      Optional<Wal> failed,
      WalExecutors executors,
      WalMetrics metrics,
      Consumer<WalException.Failed> onFailure) {
    Path directory = settings.directory();
    if (failed.isPresent() && !LogScan.isJournal(directory)) {
      throw new WalException.NotOpened(
          "the files of the journal in ["
              + directory
              + "] are gone; mount or restore the directory",
          null);
    }
    DataDirectory.requireNoRestore(
        directory.toString(), problem -> new WalException.NotOpened(problem, null));
    LogScan.requireSupportedFormat(directory);
    DirectoryLock lock = lock(directory);
    try {
      FormatMarker.checkOrCreate(directory);
      LogScan scan = LogScan.requireIntact(directory);
      failed.ifPresent(wal -> wal.requireAllWritesIn(scan));
      SegmentedLog log = SegmentedLog.open(scan, settings.segmentBytes());
      scan.lostEnd()
          .ifPresent(loss ->
              LOG.error(
                  "The journal in [{}] has lost acknowledged writes at the end of its log: {}."
                      + " Check the disk.",
                  directory,
                  loss));
      var commits = new GroupCommit(log, executors, metrics, onFailure);
      return new Wal(directory, lock, log, commits, executors.readers());
    } catch (WalException.Damaged e) {
      lock.close();
      throw new WalException.Damaged(
          "the journal in ["
              + directory
              + "] has lost acknowledged writes: "
              + e.getMessage()
              + ". No file was changed. `pekko-raft journal verify "
              + directory
              + "` reads the remaining data and says what to do",
          e.getCause());
    } catch (WalException.NotOpened e) {
      lock.close();
      throw e;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      lock.close();
      String remedy =
          e instanceof OutOfMemoryError
              ? "Give the process more memory (-Xmx)"
              : "Check the permissions of its files and the free space of the disk";
      throw new WalException.NotOpened(
          "the journal in [" + directory + "] cannot be opened: " + e + ". " + remedy, e);
    }
  }

  private void requireAllWritesIn(LogScan scan) {
    if (scan.lostEnd().isPresent()
        || scan.manifest().journalId() != log.manifest().journalId()
        || scan.manifest().lastLoss() != lastLoss()
        || scan.segments().newest().end() < log.end()) {
      throw new WalException.Damaged(
          scan.lostEnd().orElse("its files were shortened or replaced while the node was running"),
          null);
    }
  }

  private static DirectoryLock lock(Path directory) {
    try {
      DataDirectory.create(directory);
      return DirectoryLock.take(directory)
          .orElseThrow(() ->
              new WalException.NotOpened(
                  "the directory ["
                      + directory
                      + "] is in use by another process, or by another actor system of this"
                      + " process. Stop that process or actor system, or choose another"
                      + " directory with pekko-raft.data-dir (in tests, include"
                      + " classpath(\"pekko-raft-test\"))",
                  null));
    } catch (IOException e) {
      throw new WalException.NotOpened(
          "the directory ["
              + directory
              + "] cannot be used: "
              + e
              + ". Check its permissions and the disk",
          e);
    }
  }

  /**
   * Appends events of one persistence id atomically. The future completes when the events are on
   * disk. A new persistence id may start with any sequence number, so that events can be migrated
   * from another journal. Later events must have consecutive numbers; otherwise the future fails
   * with {@link WalException.OutOfSequence}.
   *
   * @param events the encoded events, or markers for rejected events (see {@link
   *     LogRecord.Kind#REJECTED})
   */
  CompletableFuture<Void> append(List<LogRecord> events) {
    if (events.isEmpty()) {
      return commits.barrier();
    }
    LogRecord first = events.get(0);
    long bytes = 0;
    for (LogRecord event : events) {
      bytes += event.size();
    }
    if (bytes > MAX_WRITE_BYTES) {
      return CompletableFuture.failedFuture(
          new IllegalArgumentException(
              "a write of persistence id ["
                  + first.persistenceId()
                  + "] has "
                  + bytes
                  + " bytes, but at most "
                  + MAX_WRITE_BYTES
                  + " can be written at once. Persist fewer or smaller events together"));
    }
    return commits.commit(
        () -> {
          boolean isNew = log.index().accept(events);
          return isNew && first.sequenceNr() > 1 ? withLeadingDeletion(events) : events;
        },
        bytes);
  }

  /**
   * Prepends a deletion record for all sequence numbers before the first event. Without this
   * record, a replay would report the events with those numbers as lost.
   */
  private static List<LogRecord> withLeadingDeletion(List<LogRecord> events) {
    LogRecord first = events.get(0);
    List<LogRecord> records = new ArrayList<>();
    records.add(RecordFormat.deletion(first.persistenceId(), first.sequenceNr() - 1));
    records.addAll(events);
    return records;
  }

  /**
   * Returns the highest sequence number that the log has recorded for the persistence id, even if
   * that event has been deleted, or 0 if the persistence id is new. The result waits for all
   * previously queued writes, so that a restarted actor sees the writes that it started before the
   * restart.
   */
  CompletableFuture<Long> highestSequenceNr(String persistenceId) {
    return commits.barrier().thenApply(ready -> log.index().highestSequenceNr(persistenceId));
  }

  /**
   * Returns true if the log has a record of any event of the persistence id, even if the event has
   * since been deleted. Does not wait for writes in progress.
   */
  boolean hasEverStored(String persistenceId) {
    return log.index().highestSequenceNr(persistenceId) > 0;
  }

  boolean hasEvents(String persistenceId) {
    return log.index().highestSequenceNr(persistenceId) > log.index().deletedThrough(persistenceId);
  }

  /**
   * Deletes the events of a persistence id up to the sequence number {@code to} (inclusive). The
   * future completes when the deletion is on disk.
   */
  CompletableFuture<Void> deleteThrough(String persistenceId, long to) {
    return commits.commit(
        () -> {
          long last = log.index().lastToDelete(persistenceId, to);
          return last == 0 ? List.of() : List.of(RecordFormat.deletion(persistenceId, last));
        },
        RecordFormat.deletion(persistenceId, to).size());
  }

  /**
   * Reads at most {@code max} events with sequence numbers from {@code from} to {@code to}
   * (inclusive), and passes them to {@code onEvent} one at a time, on a thread of the {@code
   * readers} executor. Deleted events are skipped.
   *
   * @return a future that completes when the replay has finished. It fails if an event is corrupt
   *     or missing, and may fail if an event is deleted during the replay. If it fails, {@code
   *     onEvent} may already have received earlier events
   */
  CompletableFuture<Void> replay(
      String persistenceId, long from, long to, long max, Consumer<WalEvent> onEvent) {
    return CompletableFuture.runAsync(
        () -> {
          Lock readLock = replays.readLock();
          readLock.lock();
          try {
            readEvents(persistenceId, from, to, max, onEvent);
          } catch (IOException e) {
            throw new WalException.ReadFailed(directory.toString(), persistenceId, e);
          } finally {
            readLock.unlock();
          }
        },
        readers);
  }

  private void readEvents(
      String persistenceId, long from, long to, long max, Consumer<WalEvent> onEvent)
      throws IOException {
    checkOpen();
    try (var replay = new EventReplay(log.index(), persistenceId, from, to, max)) {
      while (replay.hasNext()) {
        checkOpen();
        replay.next().ifPresent(onEvent);
      }
    }
  }

  /**
   * Returns a number that identifies the most recently detected loss of acknowledged writes from
   * the end of the log, or 0 if no loss has been detected. See {@link WalExtension#lastLoss}.
   */
  long lastLoss() {
    return log.manifest().lastLoss();
  }

  /**
   * Returns true if the journal has detected a loss of acknowledged writes from the end of the log
   * and no operator has accepted that loss yet. Until the loss is accepted, the recovery of
   * persistent actors fails. Raft peers are exempt, because they check {@link #lastLoss}
   * themselves.
   */
  boolean hasUnacceptedLoss() {
    return log.manifest().acceptedLoss() != lastLoss();
  }

  /**
   * Records that an operator has accepted the {@link #lastLoss}, so that persistent actors other
   * than Raft peers may recover from the remaining events. This method blocks, and returns a
   * completed future.
   */
  CompletableFuture<Void> acceptLoss() {
    try {
      log.acceptLoss();
      return CompletableFuture.completedFuture(null);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(new WalException.Failed(directory.toString(), e));
    }
  }

  /**
   * Performs the periodic maintenance, which must also happen while there are no writes. It records
   * the end of the log in the {@link WalManifest} file, so that a later loss of writes can be
   * detected. It also checks that the newest segment file still exists, and reclaims disk space.
   * This method blocks. An error puts the WAL into the failed state.
   */
  void maintain() {
    try {
      log.recordEnd();
      if (log.isOversized()) {
        commits.commit(this::startSegment, 0).exceptionally(closedOrFailed -> null).join();
      }
    } catch (IOException | RuntimeException | Error e) {
      commits.fail(e);
    }
  }

  /**
   * Starts a new segment, which reclaims disk space because the log removes unneeded segments at
   * that point (see {@link SegmentedLog#startSegment}). This method is queued as a write without
   * records, because only the thread that commits writes may start a segment.
   */
  private List<LogRecord> startSegment() {
    try {
      log.startSegment();
      return List.of();
    } catch (IOException | WalException.Damaged e) {
      throw new IllegalStateException("disk space could not be freed: " + e, e);
    }
  }

  Map<String, StoredEvents> stored() {
    return log.index().stored();
  }

  SegmentScrub scrub() {
    return new SegmentScrub(log, commits);
  }

  private void checkOpen() {
    if (closed) {
      throw new WalException.Closed(directory.toString());
    }
  }

  GroupCommit.Queued queued() {
    return commits.queued();
  }

  /** Returns the number of batches that have been written and synced since the WAL was opened. */
  long syncedBatches() {
    return commits.syncedBatches();
  }

  /** Aborts all replays, commits the waiting writes, and unlocks the directory. */
  @Override
  public void close() {
    abortReplays();
    closeAfterReplays();
  }

  /** Makes running and later replays fail with {@link WalException.Closed}. */
  void abortReplays() {
    closed = true;
  }

  /**
   * Commits the waiting writes, waits until all running replays have finished, and unlocks the
   * directory.
   */
  void closeAfterReplays() {
    commits.close();
    Lock exclusiveLock = replays.writeLock();
    exclusiveLock.lock();
    try {
      closed = true;
      log.close();
    } catch (IOException e) {
      LOG.warn(
          "The journal in [{}] could not record the end position of its log while closing. All"
              + " acknowledged writes are on disk. Check the disk for free space and for errors."
              + " Cause: {}",
          directory,
          e.toString());
    } finally {
      exclusiveLock.unlock();
      lock.close();
    }
  }
}
