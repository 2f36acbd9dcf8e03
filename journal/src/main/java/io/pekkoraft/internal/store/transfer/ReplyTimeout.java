package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides how long a {@link CheckpointDownload} waits for a single reply from the node that it
 * copies a replica from (the source). The group may be waiting for the copy, so a lost request must
 * be retried soon, but a slow source must be given enough time.
 *
 * <p>An expired timeout does not distinguish these two cases. Exponential backoff would be too
 * slow: starting from 3 s, three lost requests would raise the timeout to 24 s. The timeout is
 * therefore derived only from the latency of replies, including replies that arrive after the
 * download has given up on them. For example, if a piece of a file arrives after 5 s, although the
 * download waited only 3 s, the next request gets a timeout of 20 s, which is {@link #MARGIN} times
 * that latency. Each quick reply then halves the timeout, down to {@link #MIN}.
 *
 * <p>After slow replies, the timeout may have grown to a minute, which is too long to wait for a
 * request that a network partition has dropped. The leader regularly offers its Raft snapshot to
 * the local peer, so a pause in these offers is a sign of a partition. When the offers resume after
 * such a pause, the pending request therefore counts as lost at once. See {@link #endsSilence}.
 */
final class ReplyTimeout implements CheckpointService.Limit {
  static final Duration MIN = Duration.ofSeconds(3);

  /**
   * The minimum factor by which the timeout exceeds the latency of the last reply. A retry normally
   * first reopens the source's checkpoint (the snapshot of its files). That request is usually
   * answered quickly and then halves the timeout, so the factor must be large enough to leave a
   * margin for the slow request that follows.
   */
  private static final int MARGIN = 4;

  /**
   * If the leader's snapshot offers pause for longer than this, this node was probably partitioned
   * from the others.
   */
  static final Duration SILENCE = Duration.ofSeconds(2);

  private final SystemClock clock;
  private final AtomicLong nanos = new AtomicLong();

  private Duration lastOfferInterval = Duration.ZERO;

  ReplyTimeout(SystemClock clock) {
    this.clock = clock;
  }

  /**
   * Records a new snapshot offer from the leader, and returns true if the pause before it shows
   * that this node was cut off from the network. A pause counts only if it exceeds {@link #SILENCE}
   * and is also more than twice as long as the previous pause. Without the second condition, offers
   * that are always far apart would each make the download give up its pending request to a slow
   * source. Only the download's thread may call this method.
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
        reply.thenApply(value -> {
          var latency = clock.nanoTime() - sent;
          nanos.updateAndGet(before -> Math.max(MARGIN * latency, before / 2));
          return value;
        });
    // Apply the timeout to a copy, because a stage that has timed out no longer runs its function,
    // and a late reply must still be measured.
    return clock.orTimeout(measured.copy(), timeout);
  }
}
