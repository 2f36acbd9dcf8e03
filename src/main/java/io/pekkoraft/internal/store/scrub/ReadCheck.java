package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Causes;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.scrub.ReplicaComparison.Span;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares a replica with the others while an export reads it, at the pace of that export. Without
 * a verdict the export goes on, because a degraded cluster needs it most. For one caller at a time.
 */
public final class ReadCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ReadCheck.class);

  /** Each span costs two round trips, and no throttle needs small ones here. */
  static final int SPAN_BYTES = 4 << 20;

  /** For one page, whose request must not time out. The next page continues the comparison. */
  private static final Duration MAX_DELAY = Duration.ofSeconds(2);

  private final String group;
  private final Function<Bytes, CompletableFuture<Span>> spans;
  private final LongSupplier nanoTime;

  /** All smaller keys are compared; empty when the comparison has ended. */
  private volatile Optional<Bytes> next = Optional.of(Bytes.EMPTY);

  /**
   * @param spans compares the span that begins at a key
   */
  ReadCheck(String group, Function<Bytes, CompletableFuture<Span>> spans, LongSupplier nanoTime) {
    this.group = group;
    this.spans = spans;
    this.nanoTime = nanoTime;
  }

  /**
   * Compares the keys up to {@code key}.
   *
   * @return fails if a majority has other data; the replica is then refilled
   */
  public CompletableFuture<Void> compareThrough(Bytes key) {
    return compareThrough(key, nanoTime.getAsLong() + MAX_DELAY.toNanos());
  }

  private CompletableFuture<Void> compareThrough(Bytes key, long deadlineNanos) {
    var from = next.filter(it -> it.compareTo(key) <= 0);
    if (from.isEmpty() || nanoTime.getAsLong() - deadlineNanos > 0) {
      return CompletableFuture.completedFuture(null);
    }
    return spans
        .apply(from.get())
        .exceptionally(ReadCheck::unlessDamaged)
        .thenAccept(this::advance)
        .thenCompose(done -> compareThrough(key, deadlineNanos));
  }

  /** If the replica has moved away, the next page of the export fails, and says so. */
  private static Span unlessDamaged(Throwable failure) {
    if (Causes.unwrapped(failure) instanceof StoreException known && !known.isDamage()) {
      return Span.UNKNOWN;
    }
    throw new CompletionException(Causes.unwrapped(failure));
  }

  private void advance(Span span) {
    if (span.verdict() == Verdict.OUTVOTED) {
      throw new IllegalStateException("its data differs from that of the majority");
    }
    if (span.verdict() == Verdict.SOUND) {
      next = span.nextKey();
      return;
    }
    next = Optional.empty();
    LOG.warn(
        "An export reads {} from this node, although no majority of the replicas confirms its"
            + " data. Repeat the export when `pekko-raft ctl status` shows no problem and no"
            + " move.",
        group);
  }
}
