package io.pekkoraft.internal.core.common.util;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.Done;

/**
 * Runs asynchronous calls that have the same key one after another, in the order in which they were
 * submitted. Calls with different keys run concurrently. For example, the persistence plugins use
 * this class to order the operations on each entity. This class is thread-safe.
 */
public final class CallOrder {
  private final Map<String, CompletableFuture<?>> lastCalls = new ConcurrentHashMap<>();
  private final Executor executor;

  /**
   * Creates an instance with no pending calls.
   *
   * @param executor the executor that starts a call that had to wait for an earlier call
   */
  public CallOrder(Executor executor) {
    this.executor = executor;
  }

  /** Returns true if no call with this key is running or waiting. */
  public boolean isIdle(String key) {
    return !lastCalls.containsKey(key);
  }

  /**
   * Starts {@code call} once all earlier calls with the same key have succeeded or failed, and
   * returns its result.
   */
  public <R> CompletionStage<R> run(String key, Supplier<CompletionStage<R>> call) {
    var ended = new CompletableFuture<Done>();
    var previous = lastCalls.put(key, ended);
    CompletionStage<R> result =
        previous == null
            ? CompletableFuture.completedFuture(call).thenCompose(Supplier::get)
            : previous.thenComposeAsync(done -> call.get(), executor);
    return result.whenComplete((value, failure) -> {
      lastCalls.remove(key, ended);
      ended.complete(Done.done());
    });
  }
}
