package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.PinnedView.Digest;
import io.pekkoraft.internal.eventstore.replica.PinnedView.DigestBuilder;
import io.pekkoraft.internal.eventstore.replica.PinnedView.Page;
import io.pekkoraft.internal.eventstore.replica.StoreException;
import io.pekkoraft.internal.eventstore.scrub.ReplicaComparison.Span;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares a replica with the others while a backup reads it, at the pace of that backup. Without a
 * verdict the backup goes on, because a degraded cluster needs it most. For one caller at a time.
 *
 * <p>Its monitor is held while it reads views and waits for other nodes, so it is taken before the
 * locks of the store.
 */
public final class ExportCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ExportCheck.class);

  /** Each span costs two round trips, and no throttle needs small ones here. */
  static final int SPAN_BYTES = 4 << 20;

  /** For one page, whose request must not time out. The next page continues the comparison. */
  private static final Duration MAX_DELAY = Duration.ofSeconds(2);

  private final String group;
  private final Spans spans;
  private final Executor background;

  /** All smaller keys are compared; empty when the comparison has ended. Guarded by the monitor. */
  private Optional<Bytes> next = Optional.of(Bytes.EMPTY);

  private Bytes firstUncompared = Bytes.EMPTY;
  private DigestBuilder uncompared = new DigestBuilder();
  private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);

  /** See {@link ReplicaComparison#compareSpan}. */
  interface Spans {
    Span compare(Bytes from, int maxBytes, Optional<Digest> known);
  }

  ExportCheck(String group, Spans spans, Executor background) {
    this.group = group;
    this.spans = spans;
    this.background = background;
  }

  /**
   * For a reader that takes all pages in their order, and discards them after a failure. A span is
   * compared while the next one is read, and the empty page at the end waits for all. Blocks.
   *
   * @throws RuntimeException if a majority has other data; the replica is then refilled
   */
  public void add(Page page) {
    uncompared.add(page);
    if (page.puts().size() == 0) {
      running.join();
      finish(page.nextKey());
    } else if (uncompared.size() >= SPAN_BYTES) {
      running.join();
      var from = firstUncompared;
      var pages = uncompared;
      running = CompletableFuture.runAsync(() -> confirm(from, page.nextKey(), pages), background);
      firstUncompared = page.nextKey();
      uncompared = new DigestBuilder();
    }
  }

  /** Writes since the backup began may have enlarged the span. Smaller ones then cover the rest. */
  private synchronized void confirm(Bytes from, Bytes to, DigestBuilder pages) {
    if (isBefore(from)) {
      compareUpTo(to, SPAN_BYTES);
    } else if (isBefore(to)) {
      compare(from, pages.size(), Optional.of(pages.build(Optional.of(to))));
      compareUpTo(to, ReplicaComparison.SPAN_BYTES);
    }
  }

  private synchronized void finish(Bytes end) {
    compareThrough(end);
    if (isBefore(end)) {
      giveUp();
    }
  }

  /**
   * For a reader that passes each page on: compares the keys up to {@code key}. Blocks.
   *
   * @throws IllegalStateException if a majority has other data; the replica is then refilled
   */
  public synchronized void compareThrough(Bytes key) {
    compareUpTo(Bytes.wrap(Arrays.copyOf(key.toArray(), key.size() + 1)), SPAN_BYTES);
  }

  private void compareUpTo(Bytes end, int spanBytes) {
    var start = System.nanoTime();
    while (isBefore(end) && System.nanoTime() - start < MAX_DELAY.toNanos()) {
      compare(next.orElseThrow(), spanBytes, Optional.empty());
    }
  }

  private boolean isBefore(Bytes key) {
    return next.filter(it -> it.compareTo(key) < 0).isPresent();
  }

  private void compare(Bytes from, int maxBytes, Optional<Digest> known) {
    var span = spanAt(from, maxBytes, known);
    if (span.verdict() == Verdict.OUTVOTED) {
      throw new IllegalStateException("its data differs from that of the majority");
    }
    next = span.nextKey();
    if (span.verdict() != Verdict.SOUND) {
      giveUp();
    }
  }

  private void giveUp() {
    next = Optional.empty();
    LOG.warn(
        "A backup reads {} from this node, although no majority of the replicas confirms its"
            + " data. Repeat the backup when `pekko-raft ctl status` shows no problem and no"
            + " move.",
        group);
  }

  private Span spanAt(Bytes from, int maxBytes, Optional<Digest> known) {
    try {
      return spans.compare(from, maxBytes, known);
    } catch (StoreException e) {
      if (e.isDamage()) {
        throw e;
      }
      // The view of a backup outlives a replica that moves away, or whose group is deleted.
      return new Span(Verdict.UNKNOWN, 0, Optional.empty());
    }
  }
}
