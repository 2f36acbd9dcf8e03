package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Runs the tasks of the {@link NodeReaders} of a node, one at a time. */
public interface ReaderHost {
  /** Runs the task after those that were passed before it. Thread-safe. */
  void execute(Runnable task);

  void schedule(Duration delay, Runnable task);

  long currentTimeMillis();

  /** Makes {@code callback} run as a task. */
  default <T> BiConsumer<@Nullable T, @Nullable Throwable> asTask(
      BiConsumer<@Nullable T, @Nullable Throwable> callback) {
    return (result, failure) ->
        execute(() -> callback.accept(result, ExceptionCauses.unwrapped(failure)));
  }
}
