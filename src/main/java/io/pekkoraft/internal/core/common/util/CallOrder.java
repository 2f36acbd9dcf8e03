package io.pekkoraft.internal.core.common.util;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.Done;

/** Runs the asynchronous calls of each key one after another. Thread-safe. */
public final class CallOrder {
  private final Map<String, CompletableFuture<?>> lastCalls = new ConcurrentHashMap<>();
  private final Executor executor;

  /**
   * @param executor starts the calls that had to wait
   */
  public CallOrder(Executor executor) {
    this.executor = executor;
  }

  /** Whether the key has no call that has not ended. */
  public boolean isIdle(String key) {
    return !lastCalls.containsKey(key);
  }

  /** Starts {@code call} when the key's earlier calls have succeeded or failed. */
  public <R> CompletionStage<R> run(String key, Supplier<CompletionStage<R>> call) {
    var ended = new CompletableFuture<Done>();
    var previous = lastCalls.put(key, ended);
    CompletionStage<R> result =
        previous == null
            ? CompletableFuture.completedFuture(call).thenCompose(Supplier::get)
            : previous.thenComposeAsync(done -> call.get(), executor);
    return result.whenComplete(
        (value, failure) -> {
          lastCalls.remove(key, ended);
          ended.complete(Done.done());
        });
  }
}
