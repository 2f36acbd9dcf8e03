package io.pekkoraft.internal.plugin.projection;

import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.common.util.Timers;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Register;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Registration;
import io.pekkoraft.internal.eventstore.ProjectionState;
import io.pekkoraft.internal.eventstore.ProjectionState.Origin;
import io.pekkoraft.internal.plugin.PluginStore;
import io.pekkoraft.internal.plugin.query.Feeds;
import io.pekkoraft.internal.plugin.query.QueryObserver;
import io.pekkoraft.internal.plugin.view.InstanceRun;
import io.pekkoraft.internal.plugin.view.InstanceRun.Interrupted;
import io.pekkoraft.internal.plugin.view.StoredProjection;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.projection.OffsetVerification;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.StatusObserver;
import org.apache.pekko.stream.AbruptStageTerminationException;
import org.apache.pekko.stream.AbruptTerminationException;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Graph;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.concurrent.ExecutionContextExecutor;

/**
 * One run of a projection instance, from a start until it stops or restarts. It registers, starts
 * the handler, streams from the stored offset, and ends when the handler has stopped.
 *
 * <p>The failure of a stream overtakes the elements that later stages hold, such as an open group.
 * So a stage that fails only completes the stream, which then drains, and the run fails afterwards.
 */
final class Run<O, E> implements QueryObserver {
  private static final Logger LOG = LoggerFactory.getLogger(Run.class);

  /** A source with more queries counts as reading all events. */
  private static final int MAX_SOURCES = 64;

  final ActorSystem<?> system;
  final ProjectionId id;
  final Options<E> options;
  final Progress progress;
  final KnownOffsets offsets;

  /** For the application's code, which may block. */
  final ExecutionContextExecutor executor;

  private final EnvelopeSource<O, E> source;
  private final Processing<E> processing;
  private final StoredProjection stored;
  private final SharedKillSwitch killSwitch;
  private final AtomicLong deliveredBytes = new AtomicLong();
  private final Set<Feed> sources = new LinkedHashSet<>();
  private final Set<Object> inexactOffsets =
      Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  private volatile @Nullable InstanceRun instance;
  private volatile Processing.@Nullable Started<E> started;
  private volatile CompletionStage<?> sourcesRecorded =
      CompletableFuture.completedStage(Done.done());
  private volatile CompletionStage<?> lastCall = CompletableFuture.completedStage(Done.done());
  private volatile CompletableFuture<Done> lastPause = new CompletableFuture<>();
  private volatile Feeds.@Nullable Element<?> lastDelivered;
  private volatile boolean isStopping;

  Run(
      ActorSystem<?> system,
      StoreProjection<O, E> projection,
      StoredProjection stored,
      Progress progress) {
    this.system = system;
    this.id = projection.projectionId();
    this.options = projection.options;
    this.source = projection.source;
    this.processing = projection.processing;
    this.progress = progress;
    this.stored = stored;
    this.offsets = new KnownOffsets(PluginStore.get(system), id.key(), !processing.mayRepeat());
    this.executor = RaftDispatchers.clients(system);
    this.killSwitch = KillSwitches.shared(id.id());
  }

  /**
   * The run as a stream, which may be run once. Its value completes when the run has ended.
   *
   * @param mayBegin gets the state in which the run begins. If it returns false, the run does
   *     nothing
   * @param isStepwise whether a test wants to see each envelope's commit
   */
  Source<Done, CompletionStage<Done>> stream(
      Predicate<ProjectionState> mayBegin, boolean isStepwise) {
    tell(observer -> observer.started(id));
    progress.runStarted();
    var opened =
        readState()
            .thenComposeAsync(
                state ->
                    mayBegin.test(state)
                            && !state.pauseOf(Optional.of(id.key())).isPaused()
                            && !isStopping
                        ? register(state).thenComposeAsync(done -> open(isStepwise), executor)
                        : CompletableFuture.completedStage(
                            Source.<Done>never().via(killSwitch.flow())),
                executor);
    return Source.completionStageSource(opened)
        .via(endingOnFailure())
        .concatLazy(
            Source.lazySource(
                () ->
                    failure.get() == null
                        ? Source.<Done>empty()
                        : Source.<Done>failed(failure.get())))
        .watchTermination(
            (unused, drained) ->
                drained
                    .handleAsync((done, cause) -> cause, executor)
                    .thenCompose(cause -> end(opened, cause)));
  }

  private CompletionStage<ProjectionState> readState() {
    return stored.state(Optional.of(id.key()));
  }

  private CompletionStage<?> register(ProjectionState state) {
    var generation = state.header().generation();
    var isNew = state.offsets().isEmpty() && state.header().origin() != Origin.REBUILT;
    offsets.learn(state);
    return register(generation, List.of())
        .thenComposeAsync(
            registration -> {
              instance = new InstanceRun(stored, id.key(), generation, registration);
              return isNew
                  ? source.initialOffset().get()
                  : CompletableFuture.completedStage(Optional.<O>empty());
            },
            executor)
        .thenComposeAsync(
            initial -> Stages.mapIfPresent(initial, offset -> save(Stream.of(offset))), executor);
  }

  private CompletionStage<Registration> register(long generation, List<Feed> feeds) {
    return stored.write(new Register(id.name(), generation, id.key(), processing.indexes(), feeds));
  }

  private CompletionStage<Source<Done, NotUsed>> open(boolean isStepwise) {
    var handling = processing.create(this, isStepwise);
    started = handling;
    return handling
        .start()
        .thenComposeAsync(done -> source.open().apply(this::readOffset), executor)
        .thenApplyAsync(
            envelopes ->
                envelopes
                    .addAttributes(Attributes.apply(this))
                    .via(killSwitch.flow())
                    .map(this::receive)
                    .filter(this::isVerified)
                    .via(endingOnFailure())
                    .via(handling.flow()),
            executor);
  }

  private CompletionStage<Optional<O>> readOffset() {
    return readState()
        .thenApplyAsync(
            state -> {
              offsets.learnPartitions(state);
              return offsets.latest();
            },
            executor);
  }

  private Received<E> receive(E envelope) {
    tell(observer -> observer.beforeProcess(id, envelope));
    var offset = source.offsetOf().apply(envelope);
    // A source that buffers has gone on to later elements.
    var entry =
        Optional.ofNullable(lastDelivered)
            .filter(it -> it.offset() == offset)
            .map(Feeds.Element::entry);
    return new Received<>(
        envelope, offset, !inexactOffsets.remove(offset), deliveredBytes.getAndSet(0), entry);
  }

  @SuppressWarnings("unchecked") // The source has extracted the offset.
  private boolean isVerified(Received<E> received) {
    if (source.verify().apply((O) received.offset())
        instanceof OffsetVerification.VerificationFailure<?> refusal) {
      LOG.warn(
          "{} skips offset {}, as its source says: {}", id, received.offset(), refusal.reason());
      return false;
    }
    offsets.receive(received.offset());
    progress.received(received.offset(), source.creationTimeOf().applyAsLong(received.envelope()));
    return true;
  }

  @Override
  public synchronized void reads(Feed feed) {
    if (sources.add(
        sources.size() < MAX_SOURCES
            ? feed
            : new Feed(Feed.Kind.ALL_EVENTS, Namespace.of(feed.name()).prefix()))) {
      var all = List.copyOf(sources);
      sourcesRecorded =
          failingRun(sourcesRecorded.thenCompose(done -> register(instance.generation(), all)));
    }
  }

  @Override
  public void delivers(Feeds.Element<?> element) {
    lastDelivered = element;
    deliveredBytes.addAndGet(element.entry().bytes());
    if (!element.isPlaceToResume()) {
      inexactOffsets.add(element.offset());
    }
  }

  /** No row or offset may change before it completes, because the store may refuse the sources. */
  CompletionStage<?> sourcesRecorded() {
    return sourcesRecorded;
  }

  InstanceRun instance() {
    return instance;
  }

  /** Stores the offset behind some envelopes. */
  CompletionStage<Done> saveAfter(List<Received<E>> processed) {
    return sourcesRecorded
        .thenCompose(recorded -> save(processed.stream().map(Received::offset)))
        .thenApplyAsync(
            done -> {
              committed(processed.size(), processed.get(processed.size() - 1));
              return done;
            },
            executor);
  }

  private CompletionStage<Done> save(Stream<Object> processed) {
    var next = offsets.after(processed, instance.registration().run());
    return instance
        .commit(next, Optional.empty())
        .thenApply(
            committed -> {
              next.forEach(offsets::put);
              return Done.done();
            });
  }

  void committed(int envelopes, Received<E> last) {
    progress.committed(envelopes, last.offset());
    tell(observer -> observer.offsetProgress(id, last.envelope()));
  }

  /** An observer that throws must not make an envelope repeat. */
  void tell(Consumer<StatusObserver<E>> call) {
    try {
      call.accept(options.observer());
    } catch (Exception e) {
      LOG.warn("The status observer of {} has failed.", id, e);
    }
  }

  /**
   * Makes the end of the run wait for the handler, so that two handlers of an instance never
   * overlap.
   */
  <T> CompletionStage<T> awaited(CompletionStage<T> call) {
    lastCall = call;
    return call;
  }

  /** Completes after a delay, or fails as soon as the run stops. */
  CompletionStage<Done> pause(Duration delay) {
    var pause = new CompletableFuture<Done>();
    lastPause = pause;
    Timers.once(system.scheduler(), delay, () -> pause.complete(Done.done()), executor);
    return isStopping ? CompletableFuture.failedStage(new Interrupted()) : pause;
  }

  <T> Flow<T, T, NotUsed> endingOnFailure() {
    return Flow.<T>create()
        .recoverWithRetries(
            1,
            new PFBuilder<Throwable, Graph<SourceShape<T>, NotUsed>>()
                .matchAny(
                    cause -> {
                      failure.compareAndSet(null, Causes.unwrapped(cause));
                      return Source.empty();
                    })
                .build());
  }

  /** Ends the run if work beside its stream fails. */
  <T> CompletionStage<T> failingRun(CompletionStage<T> work) {
    return work.whenCompleteAsync(
        (result, cause) -> {
          if (cause != null) {
            failure.compareAndSet(null, Causes.unwrapped(cause));
            stop();
          }
        },
        executor);
  }

  /** Gets the stored state regularly. */
  void observe(ProjectionState state) {
    var handling = started;
    if (handling != null && !isStopping) {
      handling.observe(state);
    }
  }

  /**
   * Whether the run's stream was killed. A handler or a source may fail with the same exceptions.
   */
  boolean isOwnAbruptEnd(@Nullable Throwable cause) {
    return cause != failure.get()
        && (cause instanceof AbruptStageTerminationException
            || cause instanceof AbruptTerminationException);
  }

  boolean isStopping() {
    return isStopping;
  }

  /** Takes no further envelope, and stores the offset of those that are processed. */
  void stop() {
    isStopping = true;
    killSwitch.shutdown();
    lastPause.completeExceptionally(new Interrupted());
  }

  private CompletionStage<Done> end(CompletionStage<?> opened, @Nullable Throwable streamFailure) {
    stop();
    // Scala's futures box an Error, whose text the operator would then not see.
    var isBoxed = Causes.of(streamFailure).stream().anyMatch(it -> it == failure.get());
    var cause = isBoxed ? failure.get() : Causes.unwrapped(streamFailure);
    return ended(opened)
        .thenCompose(done -> ended(lastCall))
        .thenComposeAsync(
            done -> started == null ? CompletableFuture.completedStage(done) : started.stop(),
            executor)
        .handleAsync(
            (done, stopFailure) -> {
              if (stopFailure != null) {
                LOG.warn("The handler of {} has failed to stop.", id, stopFailure);
              }
              if (cause != null && !(cause instanceof Interrupted)) {
                tell(observer -> observer.failed(id, cause));
              }
              tell(observer -> observer.stopped(id));
              if (cause != null) {
                throw new CompletionException(cause);
              }
              return Done.done();
            },
            executor);
  }

  private static CompletionStage<Done> ended(CompletionStage<?> stage) {
    return stage.handle((result, cause) -> Done.done());
  }
}
