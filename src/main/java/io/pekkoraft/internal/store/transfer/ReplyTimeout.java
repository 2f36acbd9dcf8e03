package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides how long a copy waits for a reply of its source. The group may be waiting for the copy,
 * so a lost request must be repeated soon, but a slow source must get its time.
 *
 * <p>A timeout alone does not tell the two apart. If each one doubled the next, three lost requests
 * would make the copy wait 24 s for a fourth. So only replies count, also those that arrive after
 * the copy has given up. Example: a piece arrives after 5 s, although the copy has waited only 3 s.
 * The next request then gets 20 s, and each quick reply halves that.
 *
 * <p>A partition swallows requests whose timeout may have grown to a minute. So a request also
 * counts as lost if the leader's offers have paused since it was sent: see {@link #endsSilence}.
 */
final class ReplyTimeout implements CheckpointService.Limit {
  static final Duration MIN = Duration.ofSeconds(3);

  /** A repetition begins with a quick request, which halves it. A margin must remain after that. */
  private static final int MARGIN = 4;

  /** If the leader's offers pause for longer, this node was probably cut off. */
  static final Duration SILENCE = Duration.ofSeconds(2);

  private final SystemClock clock;
  private final AtomicLong nanos = new AtomicLong();

  private Duration lastOfferInterval = Duration.ZERO;

  ReplyTimeout(SystemClock clock) {
    this.clock = clock;
  }

  /**
   * Returns whether a new offer of the leader shows that this node was cut off. Offers that are
   * always far apart don't count, because they would interrupt a slow source again and again. Only
   * the thread of the download may call this method.
   *
   * @param interval the time since the previous offer
   */
  boolean endsSilence(Duration interval) {
    var usual = lastOfferInterval;
    lastOfferInterval = interval;
    return interval.compareTo(SILENCE) > 0 && interval.compareTo(usual.multipliedBy(2)) > 0;
  }

  @Override
  public <R> CompletableFuture<R> on(CompletableFuture<R> reply) {
    var sent = clock.nanoTime();
    var timeout = Duration.ofNanos(Math.max(MIN.toNanos(), nanos.get()));
    var measured =
        reply.thenApply(
            value -> {
              var latency = clock.nanoTime() - sent;
              nanos.updateAndGet(before -> Math.max(MARGIN * latency, before / 2));
              return value;
            });
    // A copy, because a stage that has timed out no longer runs its function.
    return clock.orTimeout(measured.copy(), timeout);
  }
}
