package io.pekkoraft.internal.raft.wal;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Reads the sealed segments of an open log. A damaged one is removed if its needed records are
 * intact.
 */
record SegmentScrub(SegmentedLog log, GroupCommit commits) {
  /** See {@link WalExtension#scrub}. */
  Optional<String> run(IntConsumer throttle, Consumer<String> onRepaired) throws IOException {
    Optional<String> remaining = Optional.empty();
    for (var segment : log.sealed()) {
      var damage = LogScan.damageOf(segment);
      // The log may have removed the segment meanwhile, and reused its file.
      if (damage.isPresent() && log.sealed().contains(segment)) {
        commits.commit(() -> evacuate(segment), 0).join();
        if (log.sealed().contains(segment)) {
          remaining = damage;
        } else {
          onRepaired.accept(damage.get());
        }
      }
      throttle.accept(Math.toIntExact(segment.end() - segment.start()));
    }
    return remaining;
  }

  /** Runs as a write without records, because only the committing thread may change the log. */
  private List<LogRecord> evacuate(Segment segment) {
    try {
      log.evacuate(segment);
      return List.of();
    } catch (IOException e) {
      throw new IllegalStateException("a damaged segment could not be replaced: " + e, e);
    }
  }
}
