package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.internal.core.common.util.Stages;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.replica.NewStore;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Removes deleted data from the files of a standby within the deadline, as a running node does for
 * its replicas. A database is rewritten when its erasure mark is half as old as the deadline. That
 * takes long, so it runs beside the replay, for one database at a time. Not thread-safe.
 */
final class StandbyErasure {
  /** A mark that is further in the future has an unknown age. */
  private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

  private final Duration eraseWithin;
  private final SystemClock clock;
  private final Executor compactions;

  /** Since the last rewrite of each database has begun. */
  private final Map<NewStore, Stopwatch> sinceRewrite = new HashMap<>();

  private @Nullable NewStore rewritten;
  private CompletableFuture<Void> rewrite = CompletableFuture.completedFuture(null);

  StandbyErasure(Duration eraseWithin, SystemClock clock, Executor compactions) {
    this.eraseWithin = eraseWithin;
    this.clock = clock;
    this.compactions = compactions;
  }

  /** Whether what was deleted at a time must be gone by now. */
  boolean isOverdue(Instant deletedAt) {
    return Stopwatch.wallTime(clock).isAfter(deletedAt.plus(eraseWithin));
  }

  /**
   * Begins the next rewrite that is due, and throws the failure of the last one.
   *
   * @param stores all open databases. Closing one ends its rewrite, which is no failure
   */
  void advance(List<NewStore> stores) {
    sinceRewrite.keySet().retainAll(stores);
    if (!rewrite.isDone()) {
      return;
    } else if (rewritten != null && stores.contains(rewritten)) {
      Stages.await(rewrite);
    }
    rewritten = stores.stream().filter(this::isDue).findFirst().orElse(null);
    if (rewritten != null) {
      sinceRewrite.put(rewritten, new Stopwatch(clock));
      rewrite = CompletableFuture.runAsync(rewritten::eraseDeleted, compactions);
    }
  }

  /**
   * Deletions that have waited for a projection arrive at half time, and those of an unknown age
   * are due at once. Rewrites for those keep a distance, or they would follow each other.
   */
  private boolean isDue(NewStore store) {
    var mark = store.stored().erasureMark();
    if (mark.isEmpty()) {
      return false;
    }
    var eighth = eraseWithin.dividedBy(8);
    var age = Duration.between(mark.get(), Stopwatch.wallTime(clock));
    if (age.compareTo(eighth.multipliedBy(5)) >= 0) {
      return true;
    }
    var last = sinceRewrite.get(store);
    return (age.compareTo(eighth.multipliedBy(4)) >= 0 || age.plus(CLOCK_SKEW).isNegative())
        && (last == null || last.hasPassed(eighth));
  }
}
