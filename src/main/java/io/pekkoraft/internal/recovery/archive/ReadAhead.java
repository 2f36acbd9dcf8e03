package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Downloads the next segments while one is applied. A week has 120 000 of them, mostly small, so
 * one request of 20 ms after the other would add 40 minutes to a restore. Not thread-safe.
 */
final class ReadAhead {
  /** Larger segments are read in their turn, which bounds the memory. */
  private static final int MAX_BYTES = 1 << 20;

  private final RestorePlanner planner;
  private final long lastSegment;

  /** The downloads under way, by segment number. A result is empty if the segment is too large. */
  private final Map<Long, CompletableFuture<Optional<byte[]>>> downloads = new HashMap<>();

  ReadAhead(RestorePlanner planner, long lastSegment) {
    this.planner = planner;
    this.lastSegment = lastSegment;
  }

  /**
   * Returns a segment, and requests the next ones. If its download has failed, {@link
   * RestorePlanner#read} tries again, and explains the error.
   */
  Archive.StoredSegment read(long segment) {
    var stored = downloaded(segment).orElseGet(() -> planner.read(segment));
    var count = stored.size() < MAX_BYTES / 2 ? planner.archive().store().readAhead() : 0;
    for (var next = segment + 1; next <= Math.min(segment + count, lastSegment); next++) {
      downloads.computeIfAbsent(next, this::download);
    }
    return stored;
  }

  private Optional<Archive.StoredSegment> downloaded(long segment) {
    var object = planner.catalog().objectOf(segment);
    try {
      return Optional.ofNullable(downloads.remove(segment))
          .flatMap(CompletableFuture::join)
          .map(content -> planner.archive().segment(object, content));
    } catch (CompletionException | BackupException e) {
      return Optional.empty();
    }
  }

  /** Uses a thread for each download, because a restore may be abandoned without closing a pool. */
  private CompletableFuture<Optional<byte[]>> download(long segment) {
    return CompletableFuture.supplyAsync(
        () -> planner.archive().contentBelow(MAX_BYTES, planner.catalog().objectOf(segment)),
        task -> {
          var thread = new Thread(task, "pekko-raft.archive-read-ahead");
          thread.setDaemon(true);
          thread.start();
        });
  }
}
