package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.internal.core.common.disk.ContentSum;
import io.pekkoraft.internal.core.common.disk.LayeredMap;
import io.pekkoraft.internal.core.common.disk.MapStore;
import io.pekkoraft.internal.core.common.settings.InternalLimits.NodeLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.common.util.Throttle;
import java.io.IOError;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the store of a {@link StoredState} in the background, to find corruption while other peers
 * can still repair it. The peers compare only the {@link ContentSum} that their handlers' changes
 * have produced, so a <em>pass</em> checks that the stored entries still have that sum.
 *
 * <p>The interval and the rates are those of the event store's scrub. A failed read or export
 * starts a pass at once. Only the {@link SnapshotWriter} uses this class.
 */
@NullMarked
final class StoreScrub {
  static final String INTERVAL = "event-store.scrub.interval";

  private static final Duration FIRST_PASS = Duration.ofMinutes(5);

  /** A pass keeps the store from dropping overwritten values, so it aims to end in this time. */
  private static final Duration PASS_TIME = Duration.ofHours(1);

  private static final int STEP_BYTES = 256 << 10;

  /** What an entry counts in addition to its key and value, because it costs processor time. */
  private static final int ENTRY_BYTES = 64;

  private final Optional<Duration> interval;
  private final NodeLimits limits;
  private final LongSupplier nanoTime;
  private final Throttle throttle;
  private @Nullable Pass pass;
  private boolean isUrgent;
  private long nextPassNanos;
  private long nextStepNanos;

  StoreScrub(PeerSettings settings, LongSupplier nanoTime) {
    this.interval = SettingsReader.durationOrOff(settings.config(), INTERVAL);
    this.limits = settings.limits().node();
    this.nanoTime = nanoTime;
    this.throttle = new Throttle(limits.scrubRate(), nanoTime);
    this.nextPassNanos =
        after(interval.filter(it -> it.compareTo(FIRST_PASS) < 0).orElse(FIRST_PASS));
  }

  private long after(Duration time) {
    return nanoTime.getAsLong() + time.toNanos();
  }

  /**
   * Does the work on {@code store} that is due, and returns the time until there is more.
   *
   * @throws IOException if the store is corrupt or cannot be read
   */
  Optional<Duration> step(MapStore store) throws IOException {
    if (interval.isEmpty()) {
      return Optional.empty();
    }
    long now = nanoTime.getAsLong();
    if (pass != null && pass.content.store().isClosed()) {
      endPass();
    }
    boolean isSuspect = !isUrgent && store.takeSuspicion();
    if (isSuspect || (pass == null && now - nextPassNanos >= 0)) {
      endPass();
      nextPassNanos = after(interval.get());
      nextStepNanos = now;
      pass = new Pass(store);
      isUrgent = isSuspect;
    }
    if (pass != null && now - nextStepNanos >= 0) {
      advance(pass);
    }
    return Optional.of(
        Duration.ofNanos(Math.max(0, (pass == null ? nextPassNanos : nextStepNanos) - now)));
  }

  private void advance(Pass running) throws IOException {
    try {
      int bytes = running.readNext();
      long needed = isUrgent ? Long.MAX_VALUE : running.estimatedBytes() / PASS_TIME.toSeconds();
      throttle.setRate(Math.max(limits.scrubRate(), Math.min(needed, limits.scrubMaxRate())));
      nextStepNanos = after(throttle.pauseAfter(bytes));
    } finally {
      if (running.hasEnded) {
        endPass();
      }
    }
  }

  private void endPass() {
    if (pass != null) {
      pass.content.release();
    }
    pass = null;
    isUrgent = false;
  }

  /** Runs a whole pass without a pause, and throws if {@code store} fails it. */
  static void verify(MapStore store, CancellationFlag cancellationFlag) throws IOException {
    var whole = new Pass(store);
    try {
      while (!whole.hasEnded) {
        cancellationFlag.throwIfCancelled();
        var _ = whole.readNext();
      }
    } finally {
      whole.content.release();
    }
  }

  private static final class Pass {
    final LayeredMap content;
    private final Iterator<Map.Entry<byte[], byte[]>> unread;
    private ContentSum found = ContentSum.EMPTY;
    private long bytesRead;
    boolean hasEnded;

    Pass(MapStore store) throws IOException {
      content = LayeredMap.flushedTo(store);
      unread = content.entriesFrom(new byte[0]).iterator();
    }

    int readNext() throws IOException {
      var bytes = 0;
      try {
        while (bytes < STEP_BYTES && unread.hasNext()) {
          Map.Entry<byte[], byte[]> entry = unread.next();
          found = found.plus(entry.getKey(), entry.getValue());
          bytes += entry.getKey().length + entry.getValue().length + ENTRY_BYTES;
        }
        hasEnded = !unread.hasNext();
      } catch (IOError e) {
        hasEnded = true;
        throw new IOException(e.getMessage(), e);
      }
      if (hasEnded) {
        found.require(content.sum());
      }
      bytesRead += bytes;
      return bytes;
    }

    long estimatedBytes() {
      return bytesRead / Math.max(1, found.count()) * content.sum().count();
    }
  }
}
