package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Provides the execution context and the clock for the {@link NodeReaders} of a node. The host runs
 * tasks one at a time, so the readers need no locks. {@link ActorHost} implements it with an actor.
 */
public interface ReaderHost {
  /** Runs a task after all tasks that were submitted earlier. This method is thread-safe. */
  void execute(Runnable task);

  void schedule(Duration delay, Runnable task);

  long currentTimeMillis();

  /**
   * Wraps the callback of a completion stage so that it runs as a task of this host and receives
   * the unwrapped cause of a failure.
   */
  default <T> BiConsumer<@Nullable T, @Nullable Throwable> asTask(
      BiConsumer<@Nullable T, @Nullable Throwable> callback) {
    return (result, failure) ->
        execute(() -> callback.accept(result, ExceptionCauses.unwrapped(failure)));
  }
}
