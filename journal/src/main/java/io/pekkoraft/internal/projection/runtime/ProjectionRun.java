package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.JournalDispatchers;
import io.pekkoraft.internal.core.common.util.PrintableText;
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
import scala.PartialFunction$;
import scala.concurrent.ExecutionContextExecutor;

/**
 * One run of a projection instance, from its start until it stops or fails. An instance is the part
 * of a projection that has one {@code ProjectionId}. Its {@link InstanceActor} creates a new run
 * for each start or restart, and decides what happens after the run has finished.
 *
 * <p>Unless the instance is paused, a run performs these steps in order:
 *
 * <ol>
 *   <li>It records its instance in the event store, and stores the initial offset, if any, of a new
 *       instance.
 *   <li>It starts the handler.
 *   <li>It opens the source at the stored offset, and streams the envelopes through the {@link
 *       ProcessingStrategy}.
 *   <li>When the stream has drained and the handler's last call has returned, it stops the handler.
 * </ol>
 *
 * A projection may fill a <em>view</em>, which is a set of tables in the event store. A run belongs
 * to one <em>build</em>, that is, to the offsets and view rows that the projection has had since it
 * was created or since a rebuild started. A <em>rebuild</em> lets the projection process all events
 * again, in a new build. The run also records in the store which <em>feeds</em> its source reads. A
 * feed is the ordered sequence of events, durable state changes or persistence ids that a query
 * reads, such as all events with one tag. If a source reads the store by slices, the store records
 * which instance <em>owns</em> each slice, and one instance can take over slices from another.
 *
 * <p>In Pekko Streams, a failure overtakes the elements that later stages have buffered, such as an
 * incomplete group of envelopes. To avoid dropping those elements, the run turns the failure of a
 * stage into a normal completion, lets the stream drain, and fails afterward.
 *
 * <p>The stream and all steps run on {@link #executor}, because they call the application's code.
 * {@link RunState} lists the states of a run and the threads that change them. This class is
 * thread-safe.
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

  /** The executor that runs the application's code, which may block. */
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
   * The kill switches of the run's active streams. Each stream has its own switch, because a shared
   * switch would complete the streams in a nondeterministic order, and the library's simulation
   * tests must be reproducible.
   */
  private final Queue<KillSwitch> streams = new ConcurrentLinkedQueue<>();

  private final RunState<E> runState = new RunState<>();

  /**
   * The result of the latest call of the handler, for which the run waits before it stops the
   * handler. See {@link #awaited}.
   */
  private final AtomicReference<CompletionStage<?>> lastCall =
      new AtomicReference<>(CompletableFuture.completedStage(Done.done()));

  /**
   * Completes when the store has recorded that the projection may have lost an event. {@link
   * #verifyOrder} explains how such a loss happens. The stage is already complete if no loss has
   * been detected.
   */
  private volatile CompletionStage<?> lossRecorded = CompletableFuture.completedStage(Done.done());

  /**
   * Creates a run that has not started yet.
   *
   * @param begunIn the stored state of the build in which the run starts. It must come from a
   *     linearizable read
   * @param events receives the run's reports of commits and failures. It must not block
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
    this.kafka =
        new KafkaCheck(
            offsets::latest, this::storedOffset, () -> CompletionStages.await(gaps.recordMissed()));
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
    this.executor = JournalDispatchers.projections(system);
  }

  // The steps of a run, from start to finish

  /**
   * Starts the run without blocking. The returned stage completes when the run has finished, and
   * fails if the run has failed.
   */
  CompletionStage<Done> start() {
    return onExecutor(
        () -> stream(false).to(Sink.ignore()).addAttributes(ownDispatcher()).run(system));
  }

  /**
   * Starts the run's first steps and returns the rest of the run as a stream, which may be
   * materialized only once. The materialized value completes when the run has finished.
   *
   * @param isStepwise true if a view must commit its envelopes one by one where possible, so that a
   *     test can observe each commit
   */
  Source<Done, CompletionStage<Done>> stream(boolean isStepwise) {
    var opened = onExecutor(() -> begin(isStepwise));
    return Source.completionStageSource(opened)
        .via(endingOnFailure())
        .concatLazy(
            Source.lazySource(
                () -> runState.failure().map(Source::<Done>failed).orElseGet(Source::empty)))
        .watchTermination((unused, drained) ->
            drained
                .handleAsync((done, cause) -> cause, executor)
                .thenCompose(cause -> end(opened, cause)));
  }

  static Attributes ownDispatcher() {
    return ActorAttributes.dispatcher(JournalDispatchers.PROJECTIONS_ID);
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

  /**
   * Checks that the instance may start to read the given feeds. The check can fail, for example, if
   * the instance would miss deleted events, unless the application or an operator accepts that (see
   * {@link GapDetector}). The feeds are checked one at a time, because the check of one feed may
   * store such an acceptance, which then also covers the next feed.
   */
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
   * Records the feeds of a query in the store, and returns the slice ranges of those feeds that the
   * query may read. These are normally the ranges that this instance owns.
   *
   * <p>The stage fails with {@link Interrupted} if {@link InstanceDirectives#requireRestart} finds
   * that the stored state requires a restart. The {@link InstanceActor} then normally starts a new
   * run. For example, if slices have moved between instances, the offset from which the source was
   * opened is outdated, and a new run must open the source again.
   */
  private CompletionStage<List<Share>> sharesOf(List<Feed> query) {
    sources.add(query);
    sources.record();
    return sources
        .recorded()
        .thenCompose(feeds -> readState())
        .thenApply(state -> {
          if (InstanceDirectives.requireRestart(begunIn, state, id.key())) {
            throw new Interrupted();
          }
          var instance = state.instanceOrNew(id.key());
          return query.stream().flatMap(feed -> instance.sharesOf(feed).stream()).toList();
        });
  }

  /**
   * Asks the application for the initial offset and stores it, if the source provides an initial
   * offset, the store has no offset record yet for the instance or for any partition, and the build
   * does not stem from a rebuild. The application typically reads that offset from the database
   * table in which the projection kept its offsets before it was migrated to this library. If the
   * application returns no offset, that result is stored too, because the table may no longer exist
   * at the next start.
   *
   * @return the failure to obtain the offset if {@link #postponeIfSlicesMayMove} has postponed that
   *     failure, or empty otherwise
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
   * Handles a failure to obtain the initial offset. An instance that takes over slices from another
   * instance needs no initial offset, and the table from which the application reads that offset
   * may have been removed long ago. The failure is therefore postponed in case a takeover follows:
   * the returned stage completes with the failure, and the run throws it only if an envelope
   * arrives before a takeover restarts the instance (see {@link #sharesOf}).
   *
   * <p>If no instance owns slices, there is nothing to take over, and the returned stage fails.
   */
  private CompletionStage<Optional<Throwable>> postponeIfSlicesMayMove(Throwable failure) {
    return stored
        .state(Optional.empty())
        .thenApply(state -> {
          if (state.instances().stream().allMatch(it -> it.ownership().shares().isEmpty())) {
            throw new CompletionException(ExceptionCauses.unwrapped(failure));
          }
          return Optional.of(ExceptionCauses.unwrapped(failure));
        });
  }

  /**
   * Stores the initial offset. A view will lack the events up to that offset, and its status must
   * say so. The store keeps a list of the events that a projection has deliberately not processed.
   * For a view, an offset other than {@code NoOffset} is therefore also added to that list.
   */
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
              return kafka
                  .begin(source.provider())
                  .map(lostTo ->
                      save(Stream.of(lostTo))
                          .thenComposeAsync(
                              saved -> openSource(handler, initialOffsetFailure), executor))
                  .orElseGet(() -> openSource(handler, initialOffsetFailure));
            },
            executor);
  }

  private CompletionStage<Source<Done, NotUsed>> openSource(
      ProcessingStrategy.Started<E> handler, Optional<Throwable> initialOffsetFailure) {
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

  /**
   * Reads the stored state of this run's build, which may be the build that a rebuild is filling
   * rather than the build that readers see. The stage fails with {@code Interrupted} if the build
   * has been discarded.
   */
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

  /** Reads the stored offset without adopting it. This method blocks. */
  private Optional<Object> storedOffset() {
    var current = new KnownOffsets(PluginStore.get(system), id.key(), !processing.mayRepeat());
    current.learn(CompletionStages.await(readState()));
    return current.latest();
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
   * Verifies an envelope and, if it passes, records it as pending (accepted, but not yet both
   * handled and committed). Returns false if the source's {@code verifyOffset} rejects the offset,
   * in which case the envelope is dropped.
   *
   * <p>The source is not asked to verify a {@code MergeableOffset}, which holds the offsets of
   * partitions. The verification of Kafka's source is meant to reject partitions that have moved to
   * another instance, but it also rejects offsets of partitions that are still assigned to this
   * instance, so those records would be lost. Without the verification, two instances may receive
   * the same record after a partition has moved. If the projection's delivery guarantee forbids
   * repetition, the store lets only one of them commit the record (see {@link KnownOffsets}).
   */
  @SuppressWarnings("unchecked") // The source extracted the offset, so its type is O.
  private boolean isVerified(ReceivedEnvelope<E> received) {
    var offset = received.offset();
    if (offset instanceof MergeableOffset) {
      verifyOrder(() -> order.verify(received));
      intake.accept(received);
    } else if (source.verify().apply((O) offset)
        instanceof OffsetVerification.VerificationFailure<?> refusal) {
      announce(received);
      LOG.warn(
          "{} skips offset {}, because the offset verification of its source has failed: {}",
          PrintableText.line(id.toString()),
          offset,
          refusal.reason());
      return false;
    } else {
      verifyOrder(() -> order.verify(received));
      // Mark the envelope as pending before recording its offset. While no envelope is pending,
      // DroppedEntries advances the stored offset past events or durable states that the source has
      // filtered out. With the opposite order, it could also advance the offset past this
      // unprocessed envelope.
      intake.accept(received);
      offsets.receive(offset);
    }
    return true;
  }

  /**
   * Runs a check of the envelope order (see {@link SourceOrder}). If the check throws a violation,
   * this method stops the run and rethrows the violation.
   *
   * <p>The order matters because the next run continues after the stored offset. For example, if
   * envelope 5 first arrives after a commit has stored offset 10, the next run will not process
   * envelope 5. This method records such a loss in the store if the check detects it.
   */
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

  /**
   * Records in the store that the projection has missed events. The write is retried for as long as
   * the store is unavailable, because the next run would not detect the loss again.
   */
  private CompletionStage<Done> recordLoss() {
    return gaps.recordMissed()
        .exceptionallyCompose(failure -> {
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
    // If the stream's failure wraps the recorded failure, use the recorded one. A Scala future
    // wraps an Error in another exception, which would hide the Error's message from the operator.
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
                LOG.warn(
                    "The handler of {} has failed to stop.",
                    PrintableText.line(id.toString()),
                    stopFailure);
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

  /** Stops the handler if it has been created, even if it failed to start. */
  private CompletionStage<Done> stopHandler() {
    return runState.handler().isPresent()
        ? runState.handler().get().stop()
        : CompletableFuture.completedStage(Done.done());
  }

  private static CompletionStage<Done> ended(CompletionStage<?> stage) {
    return stage.handle((result, cause) -> Done.done());
  }

  // Methods for the InstanceActor. None of them blocks.

  /**
   * Passes a newer stored state to the run's background work, such as adding a view's existing rows
   * to a new index. The returned future completes when the work for this state is done. A failure
   * of the work does not fail the run, and the work is retried with the next state.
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
    LOG.warn(
        "{} could not continue filling an index, and will retry: {}",
        PrintableText.line(id.toString()),
        PrintableText.line(cause.toString()));
    report(new InstanceProgress.UpkeepFailed(cause));
    return Done.done();
  }

  /**
   * Starts a graceful stop. The run accepts no further envelopes, and stores the offset of the
   * envelopes that it has already processed.
   */
  void stop() {
    if (runState.stop()) {
      dropped.stop();
    }
    streams.forEach(KillSwitch::shutdown);
  }

  /** Returns a flow that passes elements through, and completes when the run stops. */
  <T> Flow<T, T, NotUsed> untilStopped() {
    return Flow.<T>create()
        .viaMat(KillSwitches.single(), Keep.right())
        .watchTermination((stream, ended) -> {
          streams.add(stream);
          ended.whenCompleteAsync((done, cause) -> streams.remove(stream), Runnable::run);
          if (isStopping()) {
            stream.shutdown();
          }
          return NotUsed.getInstance();
        });
  }

  /**
   * Returns true if {@code cause} means that the run's own stream was terminated abruptly. A
   * handler or a source may fail with the same exception types, so a failure that the run has
   * recorded from one of them does not count.
   */
  boolean isOwnAbruptEnd(Throwable cause) {
    return !runState.failure().equals(Optional.of(cause))
        && (cause instanceof AbruptStageTerminationException
            || cause instanceof AbruptTerminationException);
  }

  // Methods for the ProcessingStrategy

  InstanceRun instance() {
    return runState.instance();
  }

  boolean isStopping() {
    return runState.isStopping();
  }

  /**
   * Returns a stage that completes when the run may commit. Callbacks on the stage run on the run's
   * executor. A commit of envelopes must wait for these other writes:
   *
   * <ul>
   *   <li>The write that records the feeds of the source. The store rejects feeds that would make a
   *       view wrong, for example if two instances would read the same events (see {@link
   *       RecordedSources}).
   *   <li>Any write of the offset by {@link DroppedEntries}. While the run is idle, that class
   *       advances the stored offset past events or durable states that produce no envelope, for
   *       example because the source filters them out.
   *   <li>The record of a gap, if Kafka has deleted records before the envelopes.
   * </ul>
   */
  CompletionStage<?> sourcesRecorded() {
    var recorded = backOnExecutor(sources.recorded().thenCompose(feeds -> dropped.saved()));
    return kafka.retention.hasUncheckedJumps()
        ? failingRun(recorded.thenRunAsync(kafka.retention::checkJumps, executor))
        : recorded;
  }

  /** Stores the offset that marks the given envelopes as processed, and reports the progress. */
  CompletionStage<Done> saveAfter(List<ReceivedEnvelope<E>> processed) {
    return saveAndReport(processed, this::committed);
  }

  /**
   * Stores the offset of an envelope that has not been processed yet, and reports the progress. The
   * envelope remains pending until the caller passes it to {@link EnvelopeTracker#committedUpTo}.
   */
  CompletionStage<Done> saveBefore(ReceivedEnvelope<E> envelope) {
    return saveAndReport(List.of(envelope), this::reportCommit);
  }

  private CompletionStage<Done> saveAndReport(
      List<ReceivedEnvelope<E>> envelopes, Consumer<List<ReceivedEnvelope<E>>> onSaved) {
    var last = envelopes.get(envelopes.size() - 1);
    return sourcesRecorded()
        .thenCompose(recorded -> save(envelopes.stream().map(ReceivedEnvelope::offset)))
        .thenApplyAsync(
            done -> {
              onSaved.accept(envelopes);
              tell(observer -> observer.offsetProgress(id, last.envelope()));
              return done;
            },
            executor);
  }

  /**
   * Stores an offset that does not belong to an envelope. {@link DroppedEntries} uses this method
   * to move past events or durable states that the source has filtered out. If the write fails, the
   * run fails.
   */
  CompletionStage<Done> saveOffset(Object offset) {
    return failingRun(
        backOnExecutor(sources.recorded()).thenCompose(recorded -> save(Stream.of(offset))));
  }

  /**
   * Checks with a {@link SourceTrial} whether the source currently delivers no envelope after the
   * given offset. The returned stage completes with true only if the source has read to the end of
   * its feeds. The offset is passed to the source without a check of its type.
   */
  @SuppressWarnings("unchecked")
  CompletionStage<Boolean> deliversNothingAfter(Object offset) {
    return new SourceTrial<>(this, (O) offset).deliversNothing(source);
  }

  /**
   * Stores the given offsets. The same commit records the run's skips up to these offsets, for the
   * list of <em>skipped</em> events that the store keeps for operators. A run skips an event that
   * it cannot process if the recovery strategy, the setting {@code skip-unreadable} or an operator
   * tells it to (see {@link RunSkips}).
   */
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
   * Returns the offset records that a commit must store to mark the envelopes with the given
   * offsets as processed.
   *
   * @throws Interrupted if a check of the envelope order has found that the commit could lose an
   *     event (see {@link #verifyOrder})
   */
  List<StoredOffset> offsetsToCommit(List<Object> processed) {
    if (!processed.isEmpty() && !order.tryCommit(processed.get(processed.size() - 1))) {
      throw new Interrupted();
    }
    return offsets.after(processed.stream(), instance().registration().run());
  }

  /**
   * Records that the offsets of the given envelopes have been stored, and reports the progress to
   * the instance's actor.
   */
  void committed(List<ReceivedEnvelope<E>> envelopes) {
    if (!envelopes.isEmpty()) {
      intake.committedUpTo(envelopes.get(envelopes.size() - 1));
      reportCommit(envelopes);
    }
  }

  private void reportCommit(List<ReceivedEnvelope<E>> envelopes) {
    report(new InstanceProgress.Committed(envelopes.size(), offsets.all()));
  }

  void report(InstanceProgress.Event event) {
    events.accept(event);
  }

  void tell(Consumer<StatusObserver<E>> call) {
    projection.tell(call);
  }

  /**
   * Makes the run wait for the given handler call before it stops the handler, and returns the
   * call. Waiting for the stream is not enough: if storing an offset fails, the stream terminates
   * while the handler may still be processing a later envelope.
   */
  <T> CompletionStage<T> awaited(CompletionStage<T> call) {
    lastCall.set(call);
    return call;
  }

  /**
   * Returns a stage that completes on the run's executor after the delay, or fails with {@code
   * Interrupted} as soon as the run stops.
   */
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
   * Returns a stage with the same result as {@code stage} whose callbacks run on the run's
   * executor. Without this, the application's code could block the thread that completes {@code
   * stage}, which the event store or persistent actors may need. A stage that is already complete
   * is returned without a thread switch, so this method must itself be called on the executor.
   */
  <T> CompletionStage<T> backOnExecutor(CompletionStage<T> stage) {
    var future = stage.toCompletableFuture();
    return future.isDone() ? future : future.whenCompleteAsync((result, cause) -> {}, executor);
  }

  private <T> CompletionStage<T> onExecutor(Supplier<CompletionStage<T>> work) {
    return CompletableFuture.completedStage(work).thenComposeAsync(Supplier::get, executor);
  }

  /**
   * Returns a flow that turns an upstream failure into a normal completion. The flow records the
   * failure, and the run fails after the stream has drained, normally with that failure.
   */
  <T> Flow<T, T, NotUsed> endingOnFailure() {
    return Flow.<T>create()
        .recoverWithRetries(
            1,
            PartialFunction$.MODULE$.<Throwable, Graph<SourceShape<T>, NotUsed>>fromFunction(
                cause -> {
                  runState.fail(ExceptionCauses.unwrapped(cause));
                  return Source.empty();
                }));
  }

  /**
   * Returns a stage with the result of {@code work}, and stops and fails the run if {@code work}
   * fails. This is for work that happens outside the stream, but on which the run's commits depend.
   */
  <T> CompletionStage<T> failingRun(CompletionStage<T> work) {
    return work.whenComplete((result, cause) -> {
      if (cause != null) {
        runState.fail(ExceptionCauses.unwrapped(cause));
        stop();
      }
    });
  }
}
