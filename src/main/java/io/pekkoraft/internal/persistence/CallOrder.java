package io.pekkoraft.internal.persistence;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.Done;

/**
 * Runs the calls of each persistence id one after another. Pekko does not always wait: a restarted
 * actor asks for its highest sequence number while its last write is still under way. Thread-safe.
 */
final class CallOrder {
  private final Map<String, CompletableFuture<?>> lastCalls = new ConcurrentHashMap<>();
  private final Executor executor;

  /**
   * @param executor starts the calls that had to wait
   */
  CallOrder(Executor executor) {
    this.executor = executor;
  }

  /** Starts {@code call} when the id's earlier calls have succeeded or failed. */
  <R> CompletionStage<R> run(String persistenceId, Supplier<CompletionStage<R>> call) {
    var ended = new CompletableFuture<Done>();
    var previous = lastCalls.put(persistenceId, ended);
    CompletionStage<R> result =
        previous == null
            ? CompletableFuture.completedFuture(call).thenCompose(Supplier::get)
            : previous.thenComposeAsync(done -> call.get(), executor);
    return result.whenComplete(
        (value, failure) -> {
          lastCalls.remove(persistenceId, ended);
          ended.complete(Done.done());
        });
  }
}
