package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares the result of an asynchronous request among callers, so that frequent callers do not
 * repeat the request. A caller receives the result of the latest request if that request is still
 * running or was started at most {@code maxAge} ago. Otherwise a new request is started. This class
 * is thread-safe.
 */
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
