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
 * Lets a projection instance that fills a view (a set of tables in the event store) collect events
 * for up to 100 ms before it processes them, unless a reader is waiting for the view to catch up.
 *
 * <p>The instance receives its events from a live query of the store. At 200 writes per second,
 * each event would otherwise need its own response from the store and its own replicated commit to
 * the view, which doubles the cost of a write. So when the store notifies the query of new events,
 * a <em>pause</em> normally begins. The query still delivers those events and all older ones at
 * once. Only the events that are written during the pause wait, and are delivered together when it
 * ends. A pause therefore does not delay a backlog.
 *
 * <p>A reader on any node waits by sending a request to the leader of the view's Raft group, so
 * only that leader is aware of the reader. During a pause, the instance therefore keeps a {@link
 * WatchWaits} long poll open at that leader, and the response ends the pause. If the response
 * reports a waiting reader, the instance makes no pauses during the next second. If events keep
 * arriving, it polls again before that second is over. As long as readers keep waiting, each poll
 * thus extends the period without pauses.
 *
 * <p>This class is thread-safe.
 */
final class CollectionDelay implements ReadPacing {
  /**
   * The maximum length of a pause. A pause ends at the next multiple of this interval at the
   * latest, so that the instances on a node resume together and can share their requests for new
   * events.
   */
  static final Duration INTERVAL = Duration.ofMillis(100);

  /**
   * The period without any pauses that begins when the instance learns that a reader is waiting.
   */
  static final Duration HURRY = Duration.ofSeconds(1);

  private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(5);

  private final StoredProjection stored;
  private final LongSupplier nanoTime;
  private final BiConsumer<Duration, Runnable> timer;

  // The following fields are guarded by this object's monitor.
  private CompletableFuture<Done> pause = CompletableFuture.completedFuture(Done.done());
  private long readerSeenAt;
  private boolean isWatching;

  /**
   * Creates the delay for one instance.
   *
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

  /**
   * Handles the response to the long poll, or its failure. The pause ends even if no reader is
   * waiting, because without an open poll the instance would not learn of a new reader.
   */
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
