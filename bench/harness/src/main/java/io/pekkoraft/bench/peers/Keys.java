package io.pekkoraft.bench.peers;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The keys of a store with a fixed number of entries, which the system property {@code bench.keys}
 * sets. Each key is used once before any is used again, and consecutive keys are far apart, so that
 * a large store gains nothing from the processor's caches. Thread-safe.
 */
final class Keys {
  static final int COUNT = Integer.getInteger("bench.keys", 1_000_000);

  /** The most operations in a transaction, both of etcd and of the sample metadata service. */
  private static final int KEYS_PER_FILL = 128;

  private static final int FILLS_IN_FLIGHT = 8;
  private static final int FILL_ATTEMPTS = 5;

  /** A prime, so that its multiples reach every key. */
  private static final long STRIDE = 2_654_435_761L;

  private final AtomicLong used = new AtomicLong();

  String next() {
    return name(used.getAndIncrement() % COUNT * STRIDE % COUNT);
  }

  static String name(long number) {
    return "account-" + number;
  }

  /**
   * Creates the first {@code count} keys in batches, because single writes would take minutes.
   *
   * @param write must be idempotent, because a batch is repeated if an election interrupts it
   */
  static void fill(int count, Function<List<String>, CompletableFuture<?>> write) throws Exception {
    var pending = new ArrayDeque<CompletableFuture<?>>();
    for (var first = 0; first < count; first += KEYS_PER_FILL) {
      if (pending.size() == FILLS_IN_FLIGHT) {
        pending.remove().get(1, TimeUnit.MINUTES);
      }
      var end = Math.min(count, first + KEYS_PER_FILL);
      var keys = IntStream.range(first, end).mapToObj(Keys::name).toList();
      pending.add(attempt(() -> write.apply(keys), FILL_ATTEMPTS));
    }
    for (var last : pending) {
      last.get(1, TimeUnit.MINUTES);
    }
  }

  private static CompletableFuture<Void> attempt(Supplier<CompletableFuture<?>> write, int left) {
    var done = write.get().thenRun(() -> {});
    return left == 1 ? done : done.exceptionallyCompose(_ -> attempt(write, left - 1));
  }
}
