package io.pekkoraft.internal.archive;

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

  private final Catalog catalog;
  private final long lastSegment;
  private final Map<Long, CompletableFuture<Optional<byte[]>>> downloads = new HashMap<>();

  ReadAhead(Catalog catalog, long lastSegment) {
    this.catalog = catalog;
    this.lastSegment = lastSegment;
  }

  /** Like {@link Catalog#read}, which repeats a failed download, and explains its error. */
  Archive.Stored read(long segment) {
    var stored = downloaded(segment).orElseGet(() -> catalog.read(segment));
    var count = stored.size() < MAX_BYTES / 2 ? catalog.archive().store().readAhead() : 0;
    for (var next = segment + 1; next <= Math.min(segment + count, lastSegment); next++) {
      downloads.computeIfAbsent(next, this::download);
    }
    return stored;
  }

  private Optional<Archive.Stored> downloaded(long segment) {
    var object = catalog.index().objectOf(segment);
    try {
      return Optional.ofNullable(downloads.remove(segment))
          .flatMap(CompletableFuture::join)
          .map(content -> catalog.archive().segment(object, content));
    } catch (CompletionException | BackupException e) {
      return Optional.empty();
    }
  }

  /**
   * A restore has no actor system, and may be abandoned at any step. So there is no pool to close.
   */
  private CompletableFuture<Optional<byte[]>> download(long segment) {
    return CompletableFuture.supplyAsync(
        () -> catalog.archive().contentBelow(MAX_BYTES, catalog.index().objectOf(segment)),
        task -> {
          var thread = new Thread(task, "pekko-raft.archive-read-ahead");
          thread.setDaemon(true);
          thread.start();
        });
  }
}
