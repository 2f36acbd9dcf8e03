package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.projection.runtime.SourceOrder.Violation;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Registration;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Origin;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.projection.view.GapDetector;
import io.pekkoraft.internal.projection.view.InstanceRun;
import io.pekkoraft.internal.projection.view.InstanceRun.Interrupted;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.reader.FeedReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.MergeableOffset;
import org.apache.pekko.projection.OffsetVerification;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.StatusObserver;
import org.apache.pekko.stream.AbruptStageTerminationException;
import org.apache.pekko.stream.AbruptTerminationException;
import org.apache.pekko.stream.ActorAttributes;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Graph;
import org.apache.pekko.stream.KillSwitch;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.concurrent.ExecutionContextExecutor;

/**
 * One run of a projection instance, from a start until it stops or fails. It is a straight
 * sequence, and the {@link InstanceActor} decides what follows it:
 *
 * <ol>
 *   <li>It registers in the store, and stores the initial offset of a new instance.
 *   <li>It starts the handler.
 *   <li>It opens the source at the stored offset, and streams the envelopes through the {@link
 *       ProcessingStrategy}.
 *   <li>When the stream has drained and the handler's last call has returned, it stops the handler.
 * </ol>
 *
 * <p>The failure of a stream overtakes the elements that later stages hold, such as an open group.
 * So a stage that fails only completes the stream, which then drains, and the run fails afterwards.
 *
 * <p>The stream and all steps run on {@link #executor}, because they call the application's code.
 * {@link RunState} lists the states, and says which thread changes them. Thread-safe.
 */
final class ProjectionRun<O, E> {
  private static final Logger LOG = LoggerFactory.getLogger(ProjectionRun.class);

  private static final Duration LOSS_RETRY = Duration.ofSeconds(1);

  final ActorSystem<?> system;
  final ProjectionId id;
  final ProjectionOptions<E> options;
  final KnownOffsets offsets;
  final SourceOrder order;
  final EnvelopeTracker<O, E> intake;
  final RunSkips skips;

  /** For the application's code, which may block. */
  final ExecutionContextExecutor executor;

  private final StoreProjection<O, E> projection;
  private final EnvelopeSource<O, E> source;
  private final ProcessingStrategy<E> processing;
  private final StoredProjection stored;
  private final ProjectionState begunIn;
  private final Consumer<InstanceProgress.Event> events;
  private final GapDetector gaps;
  private final KafkaCheck kafka;
  private final RecordedSources sources;
  private final DroppedEntries dropped;

  /**
   * A shared switch would end the streams in an order that differs in the replay of a simulation.
   */
  private final Queue<KillSwitch> streams = new ConcurrentLinkedQueue<>();

  private final RunState<E> runState = new RunState<>();

  /** The stream leaves it here for the end of the run. See {@link #awaited}. */
  private final AtomicReference<CompletionStage<?>> lastCall =
      new AtomicReference<>(CompletableFuture.completedStage(Done.done()));

  /** The write that marks the projection as incomplete. See {@link #verifyOrder}. */
  private volatile CompletionStage<?> lossRecorded = CompletableFuture.completedStage(Done.done());

  /**
   * @param begunIn the result of a linearizable read
   * @param events must not block
   */
  ProjectionRun(
      ActorSystem<?> system,
      StoreProjection<O, E> projection,
      StoredProjection stored,
      ProjectionState begunIn,
      Consumer<InstanceProgress.Event> events) {
    this.system = system;
    this.id = projection.projectionId();
    this.options = projection.options;
    this.projection = projection;
    this.source = projection.source;
    this.processing = projection.processing;
    this.stored = stored;
    this.begunIn = begunIn;
    this.events = events;
    this.offsets = new KnownOffsets(PluginStore.get(system), id.key(), !processing.mayRepeat());
    this.order = new SourceOrder(processing.guarantee());
    this.gaps = new GapDetector(stored, buildNumber());
    this.kafka = new KafkaCheck(offsets::latest, () -> CompletionStages.await(gaps.recordMissed()));
    this.sources =
        new RecordedSources(
            (all, added) -> failingRun(admit(added).thenCompose(done -> register(all))));
    var starts =
        new RunStarts(begunIn, beginning(), gaps, sources, PluginStore.get(system).readers());
    this.dropped = new DroppedEntries(this);
    this.skips =
        new RunSkips(id, begunIn.skips().orderOf(id.key()), ClusterClock.get(system), events);
    this.intake =
        new EnvelopeTracker<>(
            source,
            skips,
            sources,
            order,
            feeds -> failingRun(sharesOf(feeds)),
            feeds -> failingRun(starts.of(feeds)),
            dropped,
            start -> gaps.record(id.key(), start));
    this.executor = RaftDispatchers.projections(system);
  }

  // The sequence

  /** Returns at once. The result completes when the run has ended, and fails if the run has. */
  CompletionStage<Done> start() {
    return onExecutor(
        () -> stream(false).to(Sink.ignore()).addAttributes(ownDispatcher()).run(system));
  }

  /**
   * The run as a stream, which may be run once. Its value completes when the run has ended.
   *
   * @param isStepwise whether a test wants to see each envelope's commit
   */
  Source<Done, CompletionStage<Done>> stream(boolean isStepwise) {
    var opened = onExecutor(() -> begin(isStepwise));
    return Source.completionStageSource(opened)
        .via(endingOnFailure())
        .concatLazy(
            Source.lazySource(
                () -> runState.failure().map(Source::<Done>failed).orElseGet(Source::empty)))
        .watchTermination(
            (unused, drained) ->
                drained
                    .handleAsync((done, cause) -> cause, executor)
                    .thenCompose(cause -> end(opened, cause)));
  }

  static Attributes ownDispatcher() {
    return ActorAttributes.dispatcher(RaftDispatchers.PROJECTIONS_ID);
  }

  private CompletionStage<Source<Done, NotUsed>> begin(boolean isStepwise) {
    tell(observer -> observer.started(id));
    processing.check(id);
    if (begunIn.pauseOf(Optional.of(id.key())).isPaused() || isStopping()) {
      return CompletableFuture.completedStage(Source.<Done>never().via(untilStopped()));
    }
    offsets.learn(begunIn);
    return register(List.of())
        .thenComposeAsync(
            registration -> {
              runState.registered(new InstanceRun(stored, id.key(), buildNumber(), registration));
              return storeInitialOffset();
            },
            executor)
        .thenComposeAsync(postponed -> startHandler(isStepwise, postponed), executor);
  }

  private long buildNumber() {
    return begunIn.header().buildNumber();
  }

  private GapDetector.Beginning beginning() {
    var hasView = processing.indexes().isPresent();
    var hasInitialOffset = source.initialOffset().isPresent();
    return new GapDetector.Beginning(
        SourceStarts.isFromScratch(begunIn.header().origin(), hasView, hasInitialOffset),
        source.acceptsGap());
  }

  /** One feed at a time, because the check of one may store a gap that covers the next. */
  private CompletionStage<Done> admit(List<Feed> feeds) {
    var admitted = CompletableFuture.completedStage(Done.done());
    for (var feed : feeds) {
      admitted = admitted.thenCompose(done -> gaps.admit(begunIn, id.key(), feed, beginning()));
    }
    return admitted;
  }

  private CompletionStage<Registration> register(List<Feed> feeds) {
    return stored.write(
        new Register(
            id.name(),
            buildNumber(),
            id.key(),
            processing.indexes(),
            feeds,
            processing.release(),
            processing.tables(),
            SourcePositions.numberOf(begunIn.offsetOf(id.key())).orElse(0)));
  }

  /**
   * The slices that the store has given to a query. If it has moved any, the offset from which the
   * source has begun is outdated, and another run must follow.
   */
  private CompletionStage<List<Share>> sharesOf(List<Feed> query) {
    sources.add(query);
    sources.record();
    return sources
        .recorded()
        .thenCompose(feeds -> readState())
        .thenApply(
            state -> {
              if (InstanceDirectives.requireRestart(begunIn, state, id.key())) {
                throw new Interrupted();
              }
              var instance = state.instanceOrNew(id.key());
              return query.stream().flatMap(feed -> instance.sharesOf(feed).stream()).toList();
            });
  }

  /**
   * An empty answer is stored too, because the former offset table may be gone at the next start.
   *
   * @return the failure to get the offset, if {@link #postponeIfSlicesMayMove} has postponed it
   */
  private CompletionStage<Optional<Throwable>> storeInitialOffset() {
    var isNew = begunIn.offsets().isEmpty() && begunIn.header().origin() != Origin.REBUILT;
    if (!isNew || source.initialOffset().isEmpty()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    var ask = source.initialOffset().get();
    return onExecutor(ask)
        .handleAsync(
            (initial, failure) -> {
              if (failure != null) {
                return postponeIfSlicesMayMove(failure);
              }
              var saved = initial.isPresent() ? saveInitial(initial.get()) : saveBeginning();
              return saved.thenApply(done -> Optional.<Throwable>empty());
            },
            executor)
        .thenCompose(stored -> stored);
  }

  /**
   * An instance that takes over slices needs no initial offset, and the former offset table may be
   * long gone. A handover ends the run, so the failure matters only if an envelope arrives first.
   */
  private CompletionStage<Optional<Throwable>> postponeIfSlicesMayMove(Throwable failure) {
    return stored
        .state(Optional.empty())
        .thenApply(
            state -> {
              if (state.instances().stream().allMatch(it -> it.ownership().shares().isEmpty())) {
                throw new CompletionException(ExceptionCauses.unwrapped(failure));
              }
              return Optional.of(ExceptionCauses.unwrapped(failure));
            });
  }

  /** A view lacks the events before the offset, and its status must say so. */
  private CompletionStage<Done> saveInitial(O offset) {
    if (processing.indexes().isPresent() && !Offset.noOffset().equals(offset)) {
      skips.addMove(offset);
    }
    return save(Stream.of(offset));
  }

  private CompletionStage<Done> saveBeginning() {
    var beginning =
        StoredOffset.initial(id.key(), false)
            .next(instance().registration().run(), Optional.empty());
    return instance()
        .commit(List.of(beginning), List.of(), Optional.empty())
        .thenRunAsync(() -> offsets.put(beginning), executor)
        .thenApply(done -> Done.done());
  }

  private CompletionStage<Source<Done, NotUsed>> startHandler(
      boolean isStepwise, Optional<Throwable> initialOffsetFailure) {
    var handler = processing.create(this, isStepwise);
    runState.handlerCreated(handler);
    return handler
        .start()
        .thenComposeAsync(
            done -> {
              runState.handlerStarted();
              return openSource(handler, initialOffsetFailure);
            },
            executor);
  }

  private CompletionStage<Source<Done, NotUsed>> openSource(
      ProcessingStrategy.Started<E> handler, Optional<Throwable> initialOffsetFailure) {
    kafka.begin(source.provider());
    order.beginsAfter(offsets.latest());
    return source
        .open()
        .apply(this::readOffset)
        .thenApplyAsync(
            envelopes ->
                envelopes
                    .addAttributes(Attributes.apply(intake).and(handler.sourceAttributes()))
                    .via(untilStopped())
                    .filter(this::isNew)
                    .map(envelope -> receive(envelope, initialOffsetFailure))
                    .filter(this::isVerified)
                    .via(endingOnFailure())
                    .via(new Lookahead<>(this::isStopping))
                    .map(this::announce)
                    .via(handler.flow()),
            executor);
  }

  /** Of the run's own generation, which need not be the served one. */
  private CompletionStage<ProjectionState> readState() {
    return stored
        .state(Optional.of(id.key()))
        .thenApply(state -> state.in(buildNumber()).orElseThrow(Interrupted::new));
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

  private boolean isNew(E envelope) {
    if (!(source.offsetOf().apply(envelope) instanceof MergeableOffset<?> partitions)) {
      return true;
    }
    kafka.inspect(partitions, envelope);
    if (offsets.wasOvertaken(partitions)) {
      throw stopFor(order.overtaken(partitions));
    }
    return offsets.receive(partitions, envelope);
  }

  private ReceivedEnvelope<E> receive(E envelope, Optional<Throwable> initialOffsetFailure) {
    if (initialOffsetFailure.isPresent()) {
      throw new CompletionException(initialOffsetFailure.get());
    }
    return intake.receive(envelope);
  }

  private ReceivedEnvelope<E> announce(ReceivedEnvelope<E> received) {
    tell(observer -> observer.beforeProcess(id, received.envelope()));
    return received;
  }

  /**
   * The offsets of partitions are not verified. Kafka's source also refuses those of partitions
   * that it keeps, whose records would then be lost. If a partition has really moved, the store
   * lets only one of two instances commit a record.
   */
  @SuppressWarnings("unchecked") // The source has extracted the offset.
  private boolean isVerified(ReceivedEnvelope<E> received) {
    var offset = received.offset();
    if (offset instanceof MergeableOffset) {
      verifyOrder(() -> order.verify(received));
      intake.accept(received);
    } else if (source.verify().apply((O) offset)
        instanceof OffsetVerification.VerificationFailure<?> refusal) {
      announce(received);
      LOG.warn("{} skips offset {}, as its source says: {}", id, offset, refusal.reason());
      return false;
    } else {
      verifyOrder(() -> order.verify(received));
      intake.accept(received); // First, or DroppedEntries could take the offset for processed.
      offsets.receive(offset);
    }
    return true;
  }

  /** Runs a check of {@link #order}. A violation stops the run, and is thrown again. */
  void verifyOrder(Runnable check) {
    try {
      check.run();
    } catch (Violation violation) {
      throw stopFor(violation);
    }
  }

  private Violation stopFor(Violation violation) {
    if (violation.losesEvent) {
      lossRecorded = recordLoss();
    }
    runState.fail(violation);
    stop();
    return violation;
  }

  /** The next run would not see the loss, so this write outlasts an outage of the store. */
  private CompletionStage<Done> recordLoss() {
    return gaps.recordMissed()
        .exceptionallyCompose(
            failure -> {
              if (!FeedReader.isOutage(ExceptionCauses.unwrapped(failure))) {
                return CompletableFuture.failedStage(failure);
              }
              var elapsed = new CompletableFuture<Done>();
              SchedulerTimers.once(
                  system.scheduler(), LOSS_RETRY, () -> elapsed.complete(Done.done()), executor);
              return elapsed.thenCompose(done -> recordLoss());
            });
  }

  private CompletionStage<Done> end(CompletionStage<?> opened, @Nullable Throwable streamFailure) {
    stop();
    // Scala's futures box an Error, whose text the operator would then not see.
    var cause =
        runState
            .failure()
            .filter(ExceptionCauses.of(streamFailure)::contains)
            .orElse(ExceptionCauses.unwrapped(streamFailure));
    return ended(opened)
        .thenCompose(done -> ended(lastCall.get()))
        .thenCompose(done -> ended(dropped.saved()))
        .thenCompose(done -> ended(lossRecorded))
        .thenComposeAsync(done -> stopHandler(), executor)
        .whenCompleteAsync((done, stopFailure) -> kafka.close(), executor)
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

  /** A handler that has failed to start is stopped too. */
  private CompletionStage<Done> stopHandler() {
    return runState.handler().isPresent()
        ? runState.handler().get().stop()
        : CompletableFuture.completedStage(Done.done());
  }

  private static CompletionStage<Done> ended(CompletionStage<?> stage) {
    return stage.handle((result, cause) -> Done.done());
  }

  // For the actor. None of these blocks.

  /**
   * Passes a newer stored state on. The result completes when the work for it is done. A failure of
   * that work does not end the run, and the next state repeats the work.
   */
  CompletableFuture<?> observe(ProjectionState state) {
    return runState.phase() == RunState.Phase.STREAMING && !isStopping()
        ? onExecutor(() -> upkeep(state)).exceptionally(this::upkeepFailed).toCompletableFuture()
        : CompletableFuture.completedFuture(Done.done());
  }

  private CompletionStage<Done> upkeep(ProjectionState state) {
    dropped.observe(state);
    return runState.handler().orElseThrow().observe(state).thenApply(result -> Done.done());
  }

  private Done upkeepFailed(Throwable failure) {
    var cause = ExceptionCauses.unwrapped(failure);
    LOG.warn("{} could not go on filling an index, and will retry: {}", id, cause.toString());
    report(new InstanceProgress.UpkeepFailed(cause));
    return Done.done();
  }

  /** Takes no further envelope, and stores the offset of those that are processed. */
  void stop() {
    if (runState.stop()) {
      dropped.stop();
    }
    streams.forEach(KillSwitch::shutdown);
  }

  /** Completes its stream when the run stops. */
  <T> Flow<T, T, NotUsed> untilStopped() {
    return Flow.<T>create()
        .viaMat(KillSwitches.single(), Keep.right())
        .watchTermination(
            (stream, ended) -> {
              streams.add(stream);
              ended.whenCompleteAsync((done, cause) -> streams.remove(stream), Runnable::run);
              if (isStopping()) {
                stream.shutdown();
              }
              return NotUsed.getInstance();
            });
  }

  /**
   * Whether the run's stream was killed. A handler or a source may fail with the same exceptions.
   */
  boolean isOwnAbruptEnd(Throwable cause) {
    return !runState.failure().equals(Optional.of(cause))
        && (cause instanceof AbruptStageTerminationException
            || cause instanceof AbruptTerminationException);
  }

  // For the processing

  InstanceRun instance() {
    return runState.instance();
  }

  boolean isStopping() {
    return runState.isStopping();
  }

  /**
   * No row or offset may change before it completes, because the store may refuse the sources, and
   * {@link DroppedEntries} may be moving the offset. Its callbacks run on the executor.
   */
  CompletionStage<?> sourcesRecorded() {
    return backOnExecutor(sources.recorded().thenCompose(feeds -> dropped.saved()));
  }

  /** Stores the offset behind some envelopes. */
  CompletionStage<Done> saveAfter(List<ReceivedEnvelope<E>> processed) {
    var last = processed.get(processed.size() - 1);
    return sourcesRecorded()
        .thenCompose(recorded -> save(processed.stream().map(ReceivedEnvelope::offset)))
        .thenApplyAsync(
            done -> {
              committed(processed);
              tell(observer -> observer.offsetProgress(id, last.envelope()));
              return done;
            },
            executor);
  }

  /** Stores an offset that no envelope has. If that fails, the run does. */
  CompletionStage<Done> saveOffset(Object offset) {
    return failingRun(
        backOnExecutor(sources.recorded()).thenCompose(recorded -> save(Stream.of(offset))));
  }

  /** See {@link SourceTrial}. It fails if the source takes another type of offset. */
  @SuppressWarnings("unchecked")
  CompletionStage<Boolean> deliversNothingAfter(Object offset) {
    return new SourceTrial<>(this, (O) offset).deliversNothing(source);
  }

  /** Stores an offset, with the skips that it passes. */
  CompletionStage<Done> save(Stream<Object> processed) {
    var passed = processed.toList();
    var next = offsetsToCommit(passed);
    var skipped = skips.passedBy(passed);
    return instance()
        .commit(next, skipped, Optional.empty())
        .thenApplyAsync(
            committed -> {
              next.forEach(offsets::put);
              skips.stored(skipped);
              return Done.done();
            },
            executor);
  }

  /**
   * What a commit stores for the envelopes with these offsets.
   *
   * @throws Interrupted if {@link #order} has found since that the commit could lose an event
   */
  List<StoredOffset> offsetsToCommit(List<Object> processed) {
    if (!processed.isEmpty() && !order.tryCommit(processed.get(processed.size() - 1))) {
      throw new Interrupted();
    }
    return offsets.after(processed.stream(), instance().registration().run());
  }

  /** The offset behind these envelopes is stored. */
  void committed(List<ReceivedEnvelope<E>> envelopes) {
    if (!envelopes.isEmpty()) {
      intake.committedUpTo(envelopes.get(envelopes.size() - 1));
      report(new InstanceProgress.Committed(envelopes.size(), offsets.all()));
    }
  }

  void report(InstanceProgress.Event event) {
    events.accept(event);
  }

  void tell(Consumer<StatusObserver<E>> call) {
    projection.tell(call);
  }

  /**
   * Makes the end of the run wait for a call of the handler. The stream alone would not: if storing
   * an offset fails, it ends while the handler is busy with a later envelope.
   */
  <T> CompletionStage<T> awaited(CompletionStage<T> call) {
    lastCall.set(call);
    return call;
  }

  /** Completes on the executor after a delay, or fails as soon as the run stops. */
  CompletionStage<Done> pause(Duration delay) {
    return Source.single(Done.done())
        .initialDelay(delay)
        .via(untilStopped())
        .toMat(Sink.headOption(), (unused, elapsed) -> elapsed)
        .addAttributes(ownDispatcher())
        .run(system)
        .thenApplyAsync(
            elapsed -> elapsed.filter(done -> !isStopping()).orElseThrow(Interrupted::new),
            executor);
  }

  /**
   * For a stage that another thread may complete. If the application's code followed on that
   * thread, it could block the store or the entities. A stage that is complete costs no switch of
   * threads, so call this on the executor.
   */
  <T> CompletionStage<T> backOnExecutor(CompletionStage<T> stage) {
    var future = stage.toCompletableFuture();
    return future.isDone() ? future : future.whenCompleteAsync((result, cause) -> {}, executor);
  }

  private <T> CompletionStage<T> onExecutor(Supplier<CompletionStage<T>> work) {
    return CompletableFuture.completedStage(work).thenComposeAsync(Supplier::get, executor);
  }

  /** Completes the stream in place of failing it. The run fails when the stream has drained. */
  <T> Flow<T, T, NotUsed> endingOnFailure() {
    return Flow.<T>create()
        .recoverWithRetries(
            1,
            new PFBuilder<Throwable, Graph<SourceShape<T>, NotUsed>>()
                .matchAny(
                    cause -> {
                      runState.fail(ExceptionCauses.unwrapped(cause));
                      return Source.empty();
                    })
                .build());
  }

  /** Ends the run if work outside of its stream fails, on which its commits depend. */
  <T> CompletionStage<T> failingRun(CompletionStage<T> work) {
    return work.whenComplete(
        (result, cause) -> {
          if (cause != null) {
            runState.fail(ExceptionCauses.unwrapped(cause));
            stop();
          }
        });
  }
}
