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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Removes deleted data from the database files of a standby node within the deadline {@code
 * eraseWithin}. A standby node continuously restores the archive (the continuous backup) of a
 * cluster, whose own nodes erase their files in the same way. A deletion only hides data in
 * RocksDB, and the bytes remain on disk until the files are rewritten. Without this class, a
 * standby could keep personal data long after the cluster has erased it.
 *
 * <p>Each database has an <em>erasure mark</em>, which is the time of its oldest deletion whose
 * data may still be in the files. A database is rewritten when the age of that mark reaches about
 * half of the deadline (see {@link #isDue}), or as soon as possible after a {@link #request}. A
 * rewrite takes a long time, so it runs in the background while the standby continues to restore.
 * Only one database is rewritten at a time.
 *
 * <p>This class is not thread-safe.
 */
final class StandbyErasure {
  /**
   * The tolerated clock skew. If a database's erasure mark (the time of its oldest unerased
   * deletion) is further in the future than this, the age of the deletion is considered unknown.
   */
  private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

  private final Supplier<Duration> eraseWithin;
  private final SystemClock clock;
  private final Executor compactions;

  /** For each database, the time since its last rewrite started. */
  private final Map<NewStore, Stopwatch> sinceRewrite = new HashMap<>();

  private @Nullable NewStore rewritten;
  private CompletableFuture<Void> rewrite = CompletableFuture.completedFuture(null);

  private Optional<Request> request = Optional.empty();

  /**
   * A pending request to rewrite the databases in {@code stores}.
   *
   * @param waiting the databases in {@code stores} whose rewrite has not started yet
   */
  private record Request(List<NewStore> stores, List<NewStore> waiting, Runnable onDone) {}

  StandbyErasure(Supplier<Duration> eraseWithin, SystemClock clock, Executor compactions) {
    this.eraseWithin = eraseWithin;
    this.clock = clock;
    this.compactions = compactions;
  }

  /**
   * Returns true if the deadline for erasing data that was deleted at {@code deletedAt} has passed.
   */
  boolean isOverdue(Instant deletedAt) {
    return Stopwatch.wallTime(clock).isAfter(deletedAt.plus(eraseWithin.get()));
  }

  /** Returns true if the files of a database may still contain deleted data. */
  static boolean hasDeletions(NewStore store) {
    return store.stored().erasureMark().isPresent();
  }

  /**
   * Requests that all data deleted so far be removed from the files of the given databases,
   * regardless of the age of the deletions.
   *
   * @param onDone is run by {@link #advance} when all rewrites have finished. It is not run if one
   *     of the databases is closed before then
   */
  void request(List<NewStore> stores, Runnable onDone) {
    request = Optional.of(new Request(stores, new ArrayList<>(stores), onDone));
  }

  boolean hasRequest() {
    return request.isPresent();
  }

  /**
   * Starts the next rewrite that is due, unless a rewrite is still running. If the previous rewrite
   * has failed, this method throws its exception.
   *
   * @param stores all open databases. Closing a database aborts its rewrite, which does not count
   *     as a failure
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

  /**
   * Returns the next database to rewrite for the pending request. If no database remains, completes
   * the request and returns empty. This method must not be called while a rewrite is running.
   */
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
   * Returns true if a database must be rewritten now, which is normally the case when the age of
   * its erasure mark has reached half of the deadline. Until then, deletions accumulate and share
   * one rewrite. The other half of the deadline remains for the rewrite itself.
   *
   * <p>A mark can be due as soon as it appears. It has the time of the original deletion in the
   * cluster, which may already be half of the deadline ago. For example, the cluster may retain
   * deleted events until the projections have read them, and remove their keys only then. A mark
   * that is more than {@link #CLOCK_SKEW} in the future has an unknown age, and is also due
   * immediately.
   *
   * <p>To prevent such marks from causing continuous rewrites, the rewrites of a database normally
   * start at least one eighth of the deadline apart. So that the deadline can still be met, this
   * spacing delays a mark at most until its age is five eighths of the deadline (the usual half
   * plus one eighth).
   */
  private boolean isDue(NewStore store) {
    var mark = store.stored().erasureMark();
    if (mark.isEmpty()) {
      return false;
    }
    var eighth = eraseWithin.get().dividedBy(8);
    var age = Duration.between(mark.get(), Stopwatch.wallTime(clock));
    if (age.compareTo(eighth.multipliedBy(5)) >= 0) {
      return true;
    }
    var last = sinceRewrite.get(store);
    return (age.compareTo(eighth.multipliedBy(4)) >= 0 || age.plus(CLOCK_SKEW).isNegative())
        && (last == null || last.hasPassed(eighth));
  }
}
