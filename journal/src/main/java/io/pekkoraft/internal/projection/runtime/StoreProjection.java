package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorPaths;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.RunningProjection;
import org.apache.pekko.projection.StatusObserver;
import org.apache.pekko.projection.StrictRecoveryStrategy;
import org.apache.pekko.projection.internal.ActorHandlerInit;
import org.apache.pekko.projection.javadsl.AtLeastOnceFlowProjection;
import org.apache.pekko.projection.javadsl.AtLeastOnceProjection;
import org.apache.pekko.projection.javadsl.AtMostOnceProjection;
import org.apache.pekko.projection.javadsl.ExactlyOnceProjection;
import org.apache.pekko.projection.javadsl.GroupedProjection;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.Source;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;

/**
 * The implementation of Pekko's {@code Projection} that keeps its offsets in the event store. It is
 * an immutable description of a projection (id, source, processing strategy and options), which
 * Pekko's {@code ProjectionBehavior} runs.
 *
 * <p>This one class implements the interfaces of all kinds of projections, in both the Java and the
 * Scala API. The return type of each factory method in {@code RaftProjection} exposes only the
 * {@code with...} methods that apply to that kind.
 */
public final class StoreProjection<O, E>
    implements ExactlyOnceProjection<O, E>,
        AtLeastOnceProjection<O, E>,
        AtLeastOnceFlowProjection<O, E>,
        AtMostOnceProjection<O, E>,
        GroupedProjection<O, E>,
        org.apache.pekko.projection.scaladsl.ExactlyOnceProjection<O, E>,
        org.apache.pekko.projection.scaladsl.AtLeastOnceProjection<O, E>,
        org.apache.pekko.projection.scaladsl.AtLeastOnceFlowProjection<O, E>,
        org.apache.pekko.projection.scaladsl.AtMostOnceProjection<O, E>,
        org.apache.pekko.projection.scaladsl.GroupedProjection<O, E> {
  private static final Logger LOG = LoggerFactory.getLogger(StoreProjection.class);

  /**
   * The maximum length of a projection's name and of its key. The SQL offset tables of Pekko's own
   * projection modules have the same limit.
   */
  private static final int MAX_NAME_LENGTH = 255;

  final EnvelopeSource<O, E> source;
  final ProcessingStrategy<E> processing;
  final ProjectionOptions<E> options;
  private final ProjectionId id;

  public StoreProjection(
      ProjectionId id, EnvelopeSource<O, E> source, ProcessingStrategy<E> processing) {
    this(id, source, processing, ProjectionOptions.none());
    requireValid(id);
  }

  /**
   * Checks that the id is valid for a projection. Unlike {@link ProcessingStrategy#check}, this
   * check cannot be deferred until the projection runs, because Pekko's {@code ProjectionBehavior}
   * itself fails on an invalid name.
   *
   * @throws IllegalArgumentException if the name or the key is too long, or if the name is not
   *     valid in an actor name
   */
  public static void requireValid(ProjectionId id) {
    if (id.name().length() > MAX_NAME_LENGTH || id.key().length() > MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          "The name and the key of "
              + PrintableText.line(id.toString())
              + " may each have at most "
              + MAX_NAME_LENGTH
              + " characters.");
    }
    // Reject the name here, because ProjectionBehavior would fail only after it has started the
    // projection, which would then never be stopped.
    if (!ActorPaths.isValidPathElement("projection-" + id.name())) {
      throw new IllegalArgumentException(
          "Pekko names an actor after "
              + PrintableText.line(id.toString())
              + ", so use only ASCII letters, digits, '.', '-' and '_' in its name.");
    }
  }

  private StoreProjection(
      ProjectionId id,
      EnvelopeSource<O, E> source,
      ProcessingStrategy<E> processing,
      ProjectionOptions<E> options) {
    this.id = id;
    this.source = source;
    this.processing = processing;
    this.options = options;
  }

  @Override
  public RunningProjection run(ActorSystem<?> system) {
    return run(system, storedIn(system));
  }

  /** Starts the projection, which accesses its data in the event store through {@code stored}. */
  public RunningProjection run(ActorSystem<?> system, StoredProjection stored) {
    return new RunningInstance<>(system, this, stored);
  }

  private StoredProjection storedIn(ActorSystem<?> system) {
    return StoredProjection.of(PluginStore.get(system), id.name());
  }

  /**
   * Returns a stream that performs a single run of the projection, without restarts. Pekko
   * Projection's test kit uses this method.
   */
  @Override
  public org.apache.pekko.stream.scaladsl.Source<Done, Future<Done>> mappedSource(
      ActorSystem<?> system) {
    var stored = storedIn(system);
    var run =
        stored
            .state(Optional.of(id.key()))
            .thenApply(state ->
                new ProjectionRun<>(system, this, stored, state, event -> {}).stream(true));
    return Source.completionStageSource(run)
        .addAttributes(ProjectionRun.ownDispatcher())
        .mapMaterializedValue(ended -> PluginStore.toScala(ended.thenCompose(it -> it)))
        .asScala();
  }

  /**
   * Calls the application's status observer. An exception from the observer is logged and ignored,
   * because it must not cause an envelope to be processed again.
   */
  void tell(Consumer<StatusObserver<E>> call) {
    try {
      call.accept(options.observer());
    } catch (Exception e) {
      LOG.warn("The status observer of {} has failed.", PrintableText.line(id.toString()), e);
    }
  }

  @Override
  public <T> Option<ActorHandlerInit<T>> actorHandlerInit() {
    return Option.empty(); // Each ProjectionRun spawns the handler's actor itself.
  }

  @Override
  public ProjectionId projectionId() {
    return id;
  }

  @Override
  public StatusObserver<E> statusObserver() {
    return options.observer();
  }

  @Override
  public StoreProjection<O, E> withStatusObserver(StatusObserver<E> observer) {
    return with(
        new ProjectionOptions<>(observer, options.restarts(), options.recovery(), options.batch()));
  }

  @Override
  public StoreProjection<O, E> withRecoveryStrategy(HandlerRecoveryStrategy strategy) {
    return with(
        new ProjectionOptions<>(
            options.observer(), options.restarts(), Optional.of(strategy), options.batch()));
  }

  @Override
  public StoreProjection<O, E> withRecoveryStrategy(StrictRecoveryStrategy strategy) {
    return withRecoveryStrategy((HandlerRecoveryStrategy) strategy);
  }

  @Override
  public StoreProjection<O, E> withRestartBackoff(Duration min, Duration max, double random) {
    return withRestartBackoff(min, max, random, -1);
  }

  @Override
  public StoreProjection<O, E> withRestartBackoff(
      Duration min, Duration max, double random, int maxRestarts) {
    return with(RestartSettings.create(min, max, random).withMaxRestarts(maxRestarts, min));
  }

  @Override
  public StoreProjection<O, E> withRestartBackoff(
      FiniteDuration min, FiniteDuration max, double random) {
    return withRestartBackoff(min, max, random, -1);
  }

  @Override
  public StoreProjection<O, E> withRestartBackoff(
      FiniteDuration min, FiniteDuration max, double random, int maxRestarts) {
    return with(RestartSettings.apply(min, max, random).withMaxRestarts(maxRestarts, min));
  }

  @Override
  public StoreProjection<O, E> withSaveOffset(int envelopes, Duration duration) {
    return with(new ProjectionOptions.Batch(envelopes, duration));
  }

  @Override
  public StoreProjection<O, E> withSaveOffset(int envelopes, FiniteDuration duration) {
    return with(new ProjectionOptions.Batch(envelopes, duration));
  }

  @Override
  public StoreProjection<O, E> withGroup(int envelopes, Duration duration) {
    return with(new ProjectionOptions.Batch(envelopes, duration));
  }

  @Override
  public StoreProjection<O, E> withGroup(int envelopes, FiniteDuration duration) {
    return with(new ProjectionOptions.Batch(envelopes, duration));
  }

  private StoreProjection<O, E> with(RestartSettings restarts) {
    return with(
        new ProjectionOptions<>(
            options.observer(), Optional.of(restarts), options.recovery(), options.batch()));
  }

  private StoreProjection<O, E> with(ProjectionOptions.Batch batch) {
    return with(
        new ProjectionOptions<>(
            options.observer(), options.restarts(), options.recovery(), Optional.of(batch)));
  }

  private StoreProjection<O, E> with(ProjectionOptions<E> next) {
    return new StoreProjection<>(id, source, processing, next);
  }
}
