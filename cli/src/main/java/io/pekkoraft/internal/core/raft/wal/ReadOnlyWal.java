package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.files.DirectoryLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;

/**
 * Read-only access to the directory of an embedded journal that no actor system has open. The
 * embedded journal is the library's Pekko Persistence plugin for the local disk, which stores
 * events in the segment files of a write-ahead log. The command-line tools use this class to
 * inspect and verify the journal of a stopped node. This class does not change any file. Corrupt
 * data is reported and skipped, so that the remaining events can still be read.
 *
 * <p>This class is included only in the executable jar, which contains the command-line tools, and
 * not in the library jar.
 */
public final class ReadOnlyWal implements AutoCloseable {
  private final LogScan scan;
  private final List<String> damages;

  /**
   * The lock that prevents a node from opening the directory while it is being read. Empty if the
   * directory has no lock file.
   */
  private final Optional<DirectoryLock> lock;

  private ReadOnlyWal(LogScan scan, List<String> damages, Optional<DirectoryLock> lock) {
    this.scan = scan;
    this.damages = damages;
    this.lock = lock;
  }

  /**
   * An event in its serialized form.
   *
   * @param manifest the serializer's manifest, which identifies the type of the event
   */
  public record Event(String persistenceId, long sequenceNr, String manifest, byte[] bytes) {}

  /**
   * Receives the events of one persistence id from {@link ReadOnlyWal#read}, and is told about the
   * events that cannot be read.
   */
  public interface Listener {
    /** Called for each event, in the order of the sequence numbers. */
    void event(Event event);

    /**
     * Called with a description of each corrupt event, range of lost events or I/O error that the
     * read detects. For the loss of an id's last events, see {@link ReadOnlyWal#lostEnd}.
     */
    void damage(String reason);
  }

  /**
   * Opens a journal directory, and scans the segment files of its log to index the events.
   *
   * @throws WalException.NotOpened if the directory has no journal, has an unsupported format or is
   *     in use, or if a file cannot be read
   */
  public static ReadOnlyWal open(Path directory) {
    LogScan.requireSupportedFormat(directory);
    if (!exists(directory)) {
      throw new WalException.NotOpened(
          "there is no journal in ["
              + directory
              + "]: it has no segments. Specify the directory that the node uses as"
              + " pekko-raft.data-dir",
          null);
    }
    Optional<DirectoryLock> lock = lock(directory);
    List<String> damages = new ArrayList<>();
    try {
      return new ReadOnlyWal(LogScan.run(directory, damages::add), damages, lock);
    } catch (WalException.NotOpened e) {
      lock.ifPresent(DirectoryLock::close);
      throw e;
    } catch (IOException | RuntimeException e) {
      lock.ifPresent(DirectoryLock::close);
      throw new WalException.NotOpened(
          "the journal in ["
              + directory
              + "] cannot be read: "
              + e
              + ". Check the permissions of its files and the disk",
          e);
    }
  }

  /**
   * Returns true if the directory contains a journal.
   *
   * @throws WalException.NotOpened if the directory cannot be read
   */
  public static boolean exists(Path directory) {
    return LogScan.isJournal(directory);
  }

  private static Optional<DirectoryLock> lock(Path directory) {
    if (Files.notExists(directory.resolve(DirectoryLock.FILE))) {
      return Optional.empty();
    }
    try {
      Optional<DirectoryLock> lock = DirectoryLock.takeExisting(directory);
      if (lock.isEmpty()) {
        throw new WalException.NotOpened(
            "the directory ["
                + directory
                + "] is in use"
                + DirectoryLock.holder(directory).map(" by "::concat).orElse("")
                + ". Stop that process, or read a copy of the directory that was made while no"
                + " process used it",
            null);
      }
      return lock;
    } catch (IOException e) {
      throw new WalException.NotOpened(
          "the directory ["
              + directory
              + "] cannot be locked, and might change while it is read: "
              + e
              + ". Run the command as the owner of the directory, or read a copy",
          e);
    }
  }

  /**
   * Returns descriptions of the corrupt and missing files. The loss of the most recent writes is
   * reported by {@link #lostEnd} instead.
   */
  public List<String> damages() {
    return List.copyOf(damages);
  }

  /**
   * Returns a description of the loss if acknowledged writes were found to be missing from the end
   * of the log. When a node next opens the journal, it records the loss as a new {@link #lastLoss},
   * and from then on this method returns empty.
   */
  public Optional<String> lostEnd() {
    return scan.lostEnd().map("acknowledged writes at the end of the log are lost: "::concat);
  }

  /**
   * Returns a number that identifies the most recent loss of acknowledged writes that the journal
   * has recorded, or 0 if no recorded loss was found. See {@link WalExtension#lastLoss}.
   */
  public long lastLoss() {
    return scan.manifest().lastLoss();
  }

  /**
   * Returns all persistence ids in the journal, including ids whose events have all been deleted.
   */
  public SortedSet<String> persistenceIds() {
    return scan.index().persistenceIds();
  }

  /** Passes all events of a persistence id that have not been deleted to {@code listener}. */
  public void read(String persistenceId, Listener listener) {
    try (var replay =
        new EventReplay(scan.index(), persistenceId, 1, Long.MAX_VALUE, Long.MAX_VALUE)) {
      while (replay.hasNext()) {
        try {
          replay.next().map(ReadOnlyWal::toEvent).ifPresent(listener::event);
        } catch (WalException.Missing e) {
          listener.damage(
              "the events " + e.fromSequenceNr() + " to " + e.toSequenceNr() + " are lost");
        } catch (WalException.Damaged e) {
          listener.damage(e.getMessage());
        }
      }
    } catch (IOException e) {
      listener.damage("the remaining events can't be read: " + e);
    }
  }

  private static Event toEvent(WalEvent stored) {
    return new Event(
        stored.persistenceId(),
        stored.sequenceNr(),
        stored.event().manifest(),
        stored.event().bytes());
  }

  @Override
  public void close() {
    lock.ifPresent(DirectoryLock::close);
  }
}
