package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Periodically verifies the checksums of the RocksDB table files of a {@link Standby} node, which
 * continuously restores the archive (the continuous backup) of a cluster. A standby may not read a
 * table file for months after writing it. Without this class, a flipped bit might be found only
 * after the standby has been promoted to a cluster, when the archive from which the data could be
 * loaded again may no longer exist.
 *
 * <p>A <em>pass</em> verifies the table files that exist at its start, normally at a limited rate.
 * The methods block, and throw {@link StorageEngine.Damaged} if a file is corrupt. This class is
 * not thread-safe.
 */
final class StandbyScrub {
  /** The time from the end of one pass to the start of the next. */
  private static final Duration REST = Duration.ofHours(1);

  private static final long BYTES_PER_SECOND = 16 << 20;

  /**
   * The time limit for the last pass, which runs while the standby is being promoted to a new
   * cluster. The limit is short, because the pass delays the start of the new cluster, and the old
   * cluster has normally stopped accepting writes by then.
   */
  private static final Duration LAST_PASS_LIMIT = Duration.ofSeconds(5);

  private final SystemClock clock;
  private final Throttle throttle;

  /** The tables that the current pass has yet to verify. */
  private final Deque<Table> pending = new ArrayDeque<>();

  private final Stopwatch sinceRead;
  private Duration pause = Duration.ZERO;

  private record Table(NewStore store, StoredFile file) {}

  StandbyScrub(SystemClock clock) {
    this.clock = clock;
    this.throttle = new Throttle(BYTES_PER_SECOND, clock::nanoTime);
    this.sinceRead = new Stopwatch(clock);
  }

  /**
   * Verifies the next table files of the pass, about as many as the rate limit allows in one
   * second. Does nothing if the pause since the previous verification has not elapsed.
   *
   * @param stores all open databases
   * @return true if this call has completed a pass
   */
  boolean advance(List<NewStore> stores) {
    if (stores.isEmpty() || !sinceRead.hasPassed(pause)) {
      return false;
    }
    pending.removeIf(table -> !stores.contains(table.store()));
    if (pending.isEmpty()) {
      beginPass(stores);
    }
    var bytes = 0L;
    while (!pending.isEmpty() && bytes < BYTES_PER_SECOND) {
      bytes += verifyNext();
    }
    sinceRead.restart();
    pause =
        pending.isEmpty() ? REST : throttle.pauseAfter((int) Math.min(bytes, Integer.MAX_VALUE));
    return pending.isEmpty();
  }

  /**
   * Verifies the table files at full speed, just before they become the files of the new cluster.
   * Verification stops when {@link #LAST_PASS_LIMIT} has elapsed.
   *
   * @return the total size in bytes of the files that were not verified in time
   */
  long runLastPass(List<NewStore> stores) {
    var running = new Stopwatch(clock);
    beginPass(stores);
    while (!pending.isEmpty() && !running.hasPassed(LAST_PASS_LIMIT)) {
      verifyNext();
    }
    return pending.stream().mapToLong(table -> table.file().size()).sum();
  }

  private void beginPass(List<NewStore> stores) {
    pending.clear();
    for (var store : stores) {
      store.verifiedTableList().forEach(file -> pending.add(new Table(store, file)));
    }
  }

  private long verifyNext() {
    var table = pending.remove();
    table.store().verify(table.file());
    return table.file().size();
  }
}
