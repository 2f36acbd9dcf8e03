package io.pekkoraft.internal.projection.runtime;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.StatusObserver;
import org.apache.pekko.projection.internal.NoopStatusObserver;
import org.apache.pekko.projection.internal.ProjectionSettings;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.Flow;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.DurationConverters;

/**
 * The options that the application has set on a projection through its builder methods. An option
 * that is empty falls back to the settings under {@code pekko.projection}.
 *
 * @param batch the maximum number of envelopes, and the maximum time, that are collected before an
 *     offset is stored or, in a grouped projection, before a group is passed to the handler
 */
record ProjectionOptions<E>(
    StatusObserver<E> observer,
    Optional<RestartSettings> restarts,
    Optional<HandlerRecoveryStrategy> recovery,
    Optional<Batch> batch) {
  record Batch(int envelopes, Duration duration) {
    Batch {
      if (envelopes < 1 || envelopes > 1 && (duration.isZero() || duration.isNegative())) {
        throw new IllegalArgumentException(
            "The number of envelopes and the duration must be positive, but were "
                + envelopes
                + " and "
                + duration
                + ".");
      }
    }

    Batch(int envelopes, FiniteDuration duration) {
      this(envelopes, DurationConverters.toJava(duration));
    }

    /**
     * Returns a flow that collects elements into batches, which are limited by the number of
     * envelopes and the duration.
     *
     * @param isUrgent returns true for an element that counts as a full batch, such as a skipped
     *     envelope whose offset should be stored early. If no earlier elements are waiting, such an
     *     element does not wait either. Otherwise it closes the batch of those elements, and then
     *     waits until the next element arrives or the duration has passed
     */
    <T> Flow<T, List<T>, NotUsed> flow(Predicate<T> isUrgent) {
      return envelopes == 1
          ? Flow.fromFunction(List::of)
          : Flow.<T>create()
              .groupedWeightedWithin(envelopes, it -> isUrgent.test(it) ? envelopes : 1L, duration);
    }
  }

  static <E> ProjectionOptions<E> none() {
    return new ProjectionOptions<>(
        NoopStatusObserver.getInstance(), Optional.empty(), Optional.empty(), Optional.empty());
  }

  /**
   * Returns the restart settings of the projection. The default for {@code max-restarts} is read
   * directly from the configuration, because Pekko Projection 1.0.0 drops that value when it reads
   * its settings.
   */
  RestartSettings restarts(ActorSystem<?> system) {
    var max = system.settings().config().getInt("pekko.projection.restart-backoff.max-restarts");
    return restarts.orElseGet(() ->
        ProjectionSettings.apply(system).restartBackoff().withMaxRestarts(max, Duration.ZERO));
  }

  HandlerRecoveryStrategy recovery(ActorSystem<?> system) {
    return recovery.orElseGet(() -> ProjectionSettings.apply(system).recoveryStrategy());
  }

  Batch saves(ActorSystem<?> system) {
    var settings = ProjectionSettings.apply(system);
    return batch.orElseGet(
        () -> new Batch(settings.saveOffsetAfterEnvelopes(), settings.saveOffsetAfterDuration()));
  }

  Batch groups(ActorSystem<?> system) {
    var settings = ProjectionSettings.apply(system);
    return batch.orElseGet(
        () -> new Batch(settings.groupAfterEnvelopes(), settings.groupAfterDuration()));
  }
}
