package io.pekkoraft.bench.peers;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The keys of a store with a fixed number of entries, which the system property {@code bench.keys}
 * sets. Each key is used once before any is used again, and consecutive keys are far apart, so that
 * a large store gains nothing from the processor's caches. Thread-safe.
 */
final class Keys {
  static final int COUNT = Integer.getInteger("bench.keys", 1000);

  /** A prime, so that its multiples reach every key. */
  private static final long STRIDE = 2_654_435_761L;

  private final AtomicLong used = new AtomicLong();

  String next() {
    return "account-" + used.getAndIncrement() % COUNT * STRIDE % COUNT;
  }
}
