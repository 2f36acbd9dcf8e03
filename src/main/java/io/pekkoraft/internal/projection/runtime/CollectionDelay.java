package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.WaitRequests.WatchWaits;
import io.pekkoraft.internal.store.reader.ReadPacing;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.apache.pekko.Done;

/**
 * Lets the instance of a view collect events for up to 100 ms, unless a reader is waiting.
 *
 * <p>At 200 writes a second, each event would otherwise cost a reply from the leader and a
 * replicated commit of its own, which doubles the cost of a write. So after each report of new
 * events, the instance's query stops looking for further ones, and then delivers the events of that
 * pause together. A pause does not hold up a backlog, and an event that follows a quiet period is
 * committed at once.
 *
 * <p>A reader may wait on any node, so only the view's leader knows of it. During a pause, the
 * instance therefore has a {@link WatchWaits} open there, whose answer ends the pause. The instance
 * then makes no pause for a second, and asks again before that second is over. So under a steady
 * stream of waits, no wait depends on that answer. Thread-safe.
 */
final class CollectionDelay implements ReadPacing {
  /** Pauses end at multiples of this time, so the instances of a node share their requests. */
  static final Duration INTERVAL = Duration.ofMillis(100);

  /** How long the instance makes no pause after it has learned of a reader. */
  static final Duration HURRY = Duration.ofSeconds(1);

  private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(5);

  private final StoredProjection stored;
  private final LongSupplier nanoTime;
  private final BiConsumer<Duration, Runnable> timer;

  // Guarded by this.
  private CompletableFuture<Done> pause = CompletableFuture.completedFuture(Done.done());
  private long readerSeenAt;
  private boolean isWatching;

  /**
   * @param timer runs a task after a delay
   */
  CollectionDelay(
      StoredProjection stored, LongSupplier nanoTime, BiConsumer<Duration, Runnable> timer) {
    this.stored = stored;
    this.nanoTime = nanoTime;
    this.timer = timer;
    this.readerSeenAt = nanoTime.getAsLong() - HURRY.toNanos();
  }

  @Override
  public CompletionStage<?> pause() {
    var now = nanoTime.getAsLong();
    CompletableFuture<Done> current;
    boolean begins;
    boolean startsWatch;
    synchronized (this) {
      begins = pause.isDone() && now - readerSeenAt >= HURRY.toNanos();
      startsWatch = !isWatching && now - readerSeenAt >= HURRY.toNanos() / 2;
      pause = begins ? new CompletableFuture<>() : pause;
      isWatching |= startsWatch;
      current = pause;
    }
    if (begins) {
      var delay = INTERVAL.minusNanos(Math.floorMod(now, INTERVAL.toNanos()));
      timer.accept(delay, () -> current.complete(Done.done()));
    }
    if (startsWatch) {
      stored
          .client()
          .ask(new WatchWaits(stored.name()), WATCH_TIMEOUT)
          .whenComplete((hasReader, failure) -> onAnswer(failure == null && hasReader));
    }
    return current;
  }

  /** Any answer ends the pause, because the instance would no longer learn of a reader. */
  private void onAnswer(boolean hasReader) {
    CompletableFuture<Done> current;
    synchronized (this) {
      isWatching = false;
      readerSeenAt = hasReader ? nanoTime.getAsLong() : readerSeenAt;
      current = pause;
    }
    current.complete(Done.done());
  }
}
