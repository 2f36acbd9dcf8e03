package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Shares the result of a request among callers, while it runs and for a short time. */
public final class CachedRequest<T> {
  private final SystemClock clock;
  private final Duration maxAge;
  private final Supplier<CompletionStage<T>> request;
  private @Nullable CompletableFuture<T> latest;
  private long startedAtNanos;

  public CachedRequest(SystemClock clock, Duration maxAge, Supplier<CompletionStage<T>> request) {
    this.clock = clock;
    this.maxAge = maxAge;
    this.request = request;
  }

  public synchronized CompletionStage<T> get() {
    var now = clock.nanoTime();
    if (latest == null || latest.isDone() && now - startedAtNanos > maxAge.toNanos()) {
      latest = request.get().toCompletableFuture();
      startedAtNanos = now;
    }
    return latest.copy();
  }
}
