package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.FileScan;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Replaces the segments of an open log that are damaged, or may hold deleted events. */
record SegmentScrub(SegmentedLog log, GroupCommit commits) {
  /** See {@link WalExtension#scrub}. */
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
        // The log may have removed the segment meanwhile, and reused its file.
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

  /** See {@link WalExtension#eraseDeleted}. Writes pass between two segments. */
  void eraseDeleted() throws IOException {
    change(log::retireFiles);
    for (var segment : log.sealed()) {
      if (log.sealed().contains(segment) && !evacuate(segment)) {
        throw new IOException("The file [" + segment + "] is damaged.");
      }
    }
    DataDirectory.sync(log.directory());
  }

  /** See {@link WalExtension#freeSpace}. A damaged segment stays, and {@link #scan} reports it. */
  void freeSpace() {
    change(log::retireFiles);
    for (var segment : log.sealed()) {
      change(() -> log.copyIfSparse(segment));
    }
    change(log::retireFiles);
  }

  /** Returns whether the segment is gone. */
  private boolean evacuate(WalSegment segment) {
    change(() -> log.evacuate(segment));
    return !log.sealed().contains(segment);
  }

  private interface Change {
    void run() throws IOException;
  }

  /** Runs as a write without records, because only the committing thread may change the log. */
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
