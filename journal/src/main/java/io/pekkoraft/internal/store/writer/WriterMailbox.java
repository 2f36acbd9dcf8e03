package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Converts the callbacks of a {@link LocalReplica}, and the expiry of timers, into messages to the
 * {@link WriterActor}. That actor, the <em>writer</em>, executes the requests to one Raft group of
 * the event store. The conversion ensures that the writer's state is accessed only from within the
 * actor.
 */
record WriterMailbox(ActorRef<WriterMessage> self, TimerScheduler<WriterMessage> timers) {
  /**
   * Returns a callback that converts a result or a failure into a message, and sends it to the
   * writer. The callback may be called from any thread.
   */
  <T> BiConsumer<@Nullable T, @Nullable Throwable> pipe(
      Function<T, WriterMessage> onSuccess, Function<Throwable, WriterMessage> onFailure) {
    return (result, failure) ->
        self.tell(
            failure == null
                ? onSuccess.apply(result)
                : onFailure.apply(ExceptionCauses.unwrapped(failure)));
  }

  /**
   * Sends {@code message} to the writer after a delay. It replaces any scheduled message of the
   * same class.
   */
  void schedule(Duration delay, WriterMessage message) {
    timers.startSingleTimer(message.getClass(), message, delay);
  }
}
