package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FileScan;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Maintenance operations that replace segment files of a write-ahead log ({@link SegmentedLog})
 * while the log is in use. They repair corrupt segments ({@link #scan}), remove deleted events from
 * the disk ({@link #eraseDeleted}), and return unused space to the file system ({@link
 * #freeSpace}).
 *
 * <p>A record is <em>needed</em> if it holds an event or a rejection marker that has not been
 * deleted, or marks the last deleted event of its persistence id ({@link LogRecord.Kind#DELETION}).
 * Once a record has been copied, only the copy is needed. All three operations copy the records
 * that are still needed from a <em>sealed</em> segment (any segment except the newest) to the end
 * of the log, so that the old file can be removed. A corrupt segment can therefore be repaired only
 * if its needed records are still readable.
 */
record SegmentScrub(SegmentedLog log, GroupCommit commits) {
  /**
   * Returns a scan that verifies the sealed segments one at a time, and replaces each corrupt
   * segment whose needed records are readable. See {@link WalExtension#scrub}.
   *
   * @param onRepaired receives a description of the corruption in each segment that has been
   *     replaced
   */
  FileScan scan(Consumer<String> onRepaired) {
    var unread = new ArrayDeque<>(log.sealed());
    return new FileScan() {
      private Optional<String> remaining = Optional.empty();

      @Override
      public boolean hasEnded() {
        return unread.isEmpty();
      }

      @Override
      public int readNext() throws IOException {
        var segment = unread.remove();
        var damage = LogScan.damageOf(segment);
        // Ignore the damage if the segment no longer exists, because the log may have removed the
        // segment and reused its file since the scan started.
        if (damage.isPresent() && log.sealed().contains(segment)) {
          if (evacuate(segment)) {
            onRepaired.accept(damage.get());
          } else {
            remaining = damage;
          }
        }
        return Math.toIntExact(segment.end() - segment.start());
      }

      @Override
      public Optional<String> damage() {
        return remaining;
      }
    };
  }

  /**
   * Copies the needed records to new files and deletes all older files, so that previously deleted
   * events no longer remain in any file. The segments are processed one at a time, and other writes
   * can proceed in between. See {@link WalExtension#eraseDeleted}.
   *
   * @throws IOException if a segment cannot be removed because one of its needed records is
   *     unreadable
   */
  void eraseDeleted() throws IOException {
    change(log::retireFiles);
    for (var segment : log.sealed()) {
      if (log.sealed().contains(segment) && !evacuate(segment)) {
        throw new IOException("The file [" + segment + "] is damaged.");
      }
    }
    DataDirectory.sync(log.directory());
  }

  /**
   * Deletes the spare files (files of removed segments that are kept for reuse), and replaces the
   * segments whose needed records fill less than half of their file. A segment with an unreadable
   * needed record is left in place, and {@link #scan} reports it. See {@link
   * WalExtension#freeSpace}.
   */
  void freeSpace() {
    change(log::retireFiles);
    for (var segment : log.sealed()) {
      change(() -> log.copyIfSparse(segment));
    }
    change(log::retireFiles);
  }

  /**
   * Copies the needed records of a segment to the end of the log and removes the segment. Returns
   * false if the segment remains because one of these records is unreadable.
   */
  private boolean evacuate(WalSegment segment) {
    change(() -> log.evacuate(segment));
    return !log.sealed().contains(segment);
  }

  private interface Change {
    void run() throws IOException;
  }

  /**
   * Applies a change to the log and waits for it to complete. The change is queued as a write
   * without records, because only the thread that commits writes may append to the log or start a
   * segment.
   */
  private void change(Change change) {
    GroupCommit.AtomicWrite write =
        () -> {
          try {
            change.run();
            return List.of();
          } catch (IOException e) {
            throw new IllegalStateException("a segment could not be replaced: " + e, e);
          }
        };
    commits.commit(write, 0).join();
  }
}
