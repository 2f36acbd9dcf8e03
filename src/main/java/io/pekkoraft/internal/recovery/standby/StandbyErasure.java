package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.replica.NewStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Removes deleted data from the files of a standby within the deadline, as a running node does for
 * its replicas. A database is rewritten when its erasure mark is half as old as the deadline, or at
 * once after a {@link #request}. That takes long, so it runs beside the replay, for one database at
 * a time. Not thread-safe.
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

  private Optional<Request> request = Optional.empty();

  /**
   * @param waiting those of the databases whose rewrite has not begun
   */
  private record Request(List<NewStore> stores, List<NewStore> waiting, Runnable onDone) {}

  StandbyErasure(Duration eraseWithin, SystemClock clock, Executor compactions) {
    this.eraseWithin = eraseWithin;
    this.clock = clock;
    this.compactions = compactions;
  }

  /** Whether what was deleted at a time must be gone by now. */
  boolean isOverdue(Instant deletedAt) {
    return Stopwatch.wallTime(clock).isAfter(deletedAt.plus(eraseWithin));
  }

  /** Whether the files of a database may have deleted data. */
  static boolean hasDeletions(NewStore store) {
    return store.stored().erasureMark().isPresent();
  }

  /**
   * Has all data that is deleted by now removed from some databases, whatever its age.
   *
   * @param onDone runs in {@link #advance}, unless one of the databases is closed before
   */
  void request(List<NewStore> stores, Runnable onDone) {
    request = Optional.of(new Request(stores, new ArrayList<>(stores), onDone));
  }

  boolean hasRequest() {
    return request.isPresent();
  }

  /**
   * Begins the next rewrite that is due, and throws the failure of the last one.
   *
   * @param stores all open databases. Closing one ends its rewrite, which is no failure
   */
  void advance(List<NewStore> stores) {
    sinceRewrite.keySet().retainAll(stores);
    request = request.filter(it -> stores.containsAll(it.stores()));
    while (rewrite.isDone()) {
      if (rewritten != null && stores.contains(rewritten)) {
        CompletionStages.await(rewrite);
      }
      rewritten =
          nextRequested().or(() -> stores.stream().filter(this::isDue).findFirst()).orElse(null);
      if (rewritten != null) {
        sinceRewrite.put(rewritten, new Stopwatch(clock));
        rewrite = CompletableFuture.runAsync(rewritten::eraseDeleted, compactions);
      }
      if (request.isEmpty()) {
        return;
      }
    }
  }

  /** Completes the request if none of its databases is left. No rewrite may be running. */
  private Optional<NewStore> nextRequested() {
    if (request.isEmpty()) {
      return Optional.empty();
    }
    var open = request.get();
    open.waiting().removeIf(store -> !hasDeletions(store));
    if (!open.waiting().isEmpty()) {
      return Optional.of(open.waiting().remove(0));
    }
    request = Optional.empty();
    open.onDone().run();
    return Optional.empty();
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
