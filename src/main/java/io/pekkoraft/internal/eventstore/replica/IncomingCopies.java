package io.pekkoraft.internal.eventstore.replica;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Admits the copies that a node receives: one of any size, or several that are small and fit on the
 * disk together. Thread-safe.
 */
final class IncomingCopies {
  static final long MAX_CONCURRENT_BYTES = 256 << 20;

  /** Ends the admission of a copy whose leader has died or given up. */
  static final Duration MAX_SILENCE = Duration.ofSeconds(10);

  private final LongSupplier spareBytes;
  private final Map<String, Admission> admitted = new HashMap<>();

  private record Admission(long bytes, long renewedNanos) {}

  IncomingCopies(LongSupplier spareBytes) {
    this.spareBytes = spareBytes;
  }

  /** Admits a replica's copy that lacks so many bytes, or renews its admission. */
  synchronized boolean admit(String replica, long bytes, long nowNanos) {
    admitted.values().removeIf(it -> nowNanos - it.renewedNanos() > MAX_SILENCE.toNanos());
    var earlier = admitted.remove(replica);
    var isAdmitted =
        earlier != null && earlier.bytes() >= bytes || admitted.isEmpty() || fits(bytes);
    if (isAdmitted) {
      admitted.put(replica, new Admission(bytes, nowNanos));
    }
    return isAdmitted;
  }

  /** The sizes are estimates, and compactions need space too. */
  private boolean fits(long bytes) {
    var total = bytes + admitted.values().stream().mapToLong(Admission::bytes).sum();
    return total <= Math.min(MAX_CONCURRENT_BYTES, spareBytes.getAsLong() / 2);
  }

  synchronized void ended(String replica) {
    admitted.remove(replica);
  }
}
