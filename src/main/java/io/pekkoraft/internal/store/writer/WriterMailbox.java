package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/** Turns the callbacks of a {@link LocalReplica}, and timers, into messages to the writer. */
record WriterMailbox(ActorRef<WriterMessage> self, TimerScheduler<WriterMessage> timers) {
  /** The result is thread-safe. */
  <T> BiConsumer<@Nullable T, @Nullable Throwable> pipe(
      Function<T, WriterMessage> onSuccess, Function<Throwable, WriterMessage> onFailure) {
    return (result, failure) ->
        self.tell(
            failure == null
                ? onSuccess.apply(result)
                : onFailure.apply(ExceptionCauses.unwrapped(failure)));
  }

  /** Replaces a scheduled message of the same class. */
  void schedule(Duration delay, WriterMessage message) {
    timers.startSingleTimer(message.getClass(), message, delay);
  }
}
