package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Downloads the next segments (the numbered objects that contain the writes) of the backup archive
 * while the caller processes the current segment.
 *
 * <p>With one segment every 5 seconds, one week of archive has 120,000 segments, most of which are
 * small. Requesting them one after the other, at 20 ms each, would add 40 minutes to a restore.
 *
 * <p>This class is not thread-safe.
 */
final class ReadAhead {
  /**
   * The size limit for a segment that is downloaded in advance. Larger segments are read in full
   * only when they are needed, which bounds the memory use.
   */
  private static final int MAX_BYTES = 1 << 20;

  private final RestorePlanner planner;
  private final long lastSegment;

  /**
   * The downloads that have been started and not yet consumed, by segment number. A download's
   * result is empty if the segment is too large.
   */
  private final Map<Long, CompletableFuture<Optional<byte[]>>> downloads = new HashMap<>();

  ReadAhead(RestorePlanner planner, long lastSegment) {
    this.planner = planner;
    this.lastSegment = lastSegment;
  }

  /**
   * Returns a segment. If the segment is smaller than half of {@link #MAX_BYTES}, the method also
   * starts downloading the following segments, provided that the archive's storage uses read-ahead
   * (S3 does, a directory does not). If the advance download of the segment has failed, {@link
   * RestorePlanner#read} reads it again, and throws an error with an explanation if that also
   * fails.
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

  /**
   * Starts downloading a segment on a new thread. A thread pool is not used, because a restore may
   * be abandoned without anything closing the pool.
   */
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
