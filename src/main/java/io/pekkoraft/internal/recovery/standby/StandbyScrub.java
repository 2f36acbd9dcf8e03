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
 * Verifies the checksums of a standby's files. A standby writes its tables and may not read them
 * for months, so without this class a flipped bit would be found only by the promoted cluster, when
 * the archive may be gone.
 *
 * <p>The methods block, and throw {@link StorageEngine.Damaged} for a corrupt file. Not
 * thread-safe.
 */
final class StandbyScrub {
  /** The time from the end of one pass to the start of the next. */
  private static final Duration REST = Duration.ofHours(1);

  private static final long BYTES_PER_SECOND = 16 << 20;

  /** Limits the last pass, because no cluster accepts writes while it runs. */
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
   * Verifies the tables that are due, about as many as the rate permits in one second.
   *
   * @param stores all open databases
   * @return whether this call has completed a pass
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
   * Verifies the tables at full speed, just before they become those of the new cluster.
   *
   * @return the size in bytes of the tables for which the time did not suffice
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
