package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.StoreException;
import io.pekkoraft.internal.eventstore.scrub.ReplicaComparison.Span;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares a replica with the others while a backup reads it, at the pace of that backup. Without a
 * verdict the backup goes on, because a degraded cluster needs it most. Thread-safe.
 */
public final class ExportCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ExportCheck.class);

  /** Each span costs two round trips, and no throttle needs small ones here. */
  static final int SPAN_BYTES = 4 << 20;

  /** For one page, whose request must not time out. The next page continues the comparison. */
  private static final Duration MAX_DELAY = Duration.ofSeconds(2);

  private final String group;
  private final Function<Bytes, Span> compareFrom;
  private Optional<Bytes> next = Optional.of(Bytes.EMPTY);

  ExportCheck(String group, Function<Bytes, Span> compareFrom) {
    this.group = group;
    this.compareFrom = compareFrom;
  }

  /**
   * Compares the keys up to {@code key}. Blocks.
   *
   * @throws IllegalStateException if a majority has other data; the replica is then refilled
   */
  public synchronized void compareThrough(Bytes key) {
    var start = System.nanoTime();
    while (next.isPresent()
        && !isAfter(next.get(), key)
        && System.nanoTime() - start < MAX_DELAY.toNanos()) {
      var span = compareNext();
      if (span.verdict() == Verdict.OUTVOTED) {
        throw new IllegalStateException("its data differs from that of the majority");
      }
      next = span.nextKey();
      if (span.verdict() != Verdict.SOUND) {
        next = Optional.empty();
        LOG.warn(
            "A backup reads {} from this node, although no majority of the replicas confirms its"
                + " data. Repeat the backup when `pekko-raft ctl status` shows no problem and no"
                + " move.",
            group);
      }
    }
  }

  private Span compareNext() {
    try {
      return compareFrom.apply(next.orElseThrow());
    } catch (StoreException e) {
      if (e.isDamage()) {
        throw e;
      }
      // The view of a backup outlives a replica that moves away, or whose group is deleted.
      return new Span(Verdict.UNKNOWN, 0, Optional.empty());
    }
  }

  private static boolean isAfter(Bytes one, Bytes other) {
    return Arrays.compareUnsigned(one.toArray(), other.toArray()) > 0;
  }
}
