package io.pekkoraft.internal.plugin.projection;

import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.SystemClock;
import io.pekkoraft.internal.common.util.Timers;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Register;
import io.pekkoraft.internal.eventstore.ProjectionState;
import io.pekkoraft.internal.eventstore.ProjectionState.StoredOffset;
import io.pekkoraft.internal.plugin.PluginStore;
import io.pekkoraft.internal.plugin.view.InstanceRun;
import io.pekkoraft.internal.plugin.view.InstanceRun.Interrupted;
import io.pekkoraft.internal.plugin.view.LocalInstances;
import io.pekkoraft.internal.plugin.view.LocalInstances.Report;
import io.pekkoraft.internal.plugin.view.StoredProjection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.RunningProjection;
import org.apache.pekko.projection.RunningProjectionManagement;
import org.apache.pekko.projection.internal.ManagementState;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.Sink;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.concurrent.ExecutionContextExecutor;
import scala.concurrent.Future;
import scala.jdk.javaapi.OptionConverters;

/**
 * Keeps an instance running until its {@code ProjectionBehavior} stops it. It begins a new {@link
 * Run} after a failure, and when an operator has paused, resumed or rebuilt the projection.
 * Thread-safe.
 *
 * <p>Its monitor is taken before those of {@link KnownOffsets} and {@link Progress}.
 */
final class Supervisor<O, E> implements RunningProjection, RunningProjectionManagement<O> {
  private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);

  /** How often it looks for an operator's orders. The request wakes no group. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** A run that has nothing to do for so many polls has recovered from earlier failures. */
  private static final int IDLE_POLLS = 60;

  private final ActorSystem<?> system;
  private final StoreProjection<O, E> projection;
  private final ProjectionId id;
  private final Optional<String> key;
  private final PluginStore store;
  private final StoredProjection stored;
  private final RestartSettings restarts;
  private final Progress progress;
  private final ExecutionContextExecutor executor;
  private final CompletableFuture<Done> stopped = new CompletableFuture<>();
  private final CompletionStage<Done> unlisted;

  /** Null between two runs. */
  private @Nullable Run<O, E> run;

  /** In which the latest run has begun. */
  private @Nullable ProjectionState begunIn;

  private Phase phase = Phase.BACKING_OFF;
  private Cancellable backoff = Cancellable.alreadyCancelled();
  private int idlePolls;

  /** The instance then waits, until one that has started anew creates the projection again. */
  private boolean isDropped;

  private enum Phase {
    RUNNING,
    /** The run is stopping, and the next follows at once. */
    RESTARTING,
    BACKING_OFF,
    /** Only an operator's order begins another run. */
    ENDED,
    STOPPED
  }

  Supervisor(ActorSystem<?> system, StoreProjection<O, E> projection, StoredProjection stored) {
    this.system = system;
    this.projection = projection;
    this.id = projection.projectionId();
    this.key = Optional.of(id.key());
    this.store = PluginStore.get(system);
    this.stored = stored;
    this.restarts = projection.options.restarts(system);
    this.progress = new Progress(id, system);
    this.executor = RaftDispatchers.clients(system);
    this.unlisted =
        stopped.thenRun(LocalInstances.get(system).add(this::report)).thenApply(it -> Done.done());
    beginRun();
    schedulePoll();
  }

  private synchronized Optional<Report> report() {
    return isDropped ? Optional.empty() : Optional.of(progress.report(phase == Phase.ENDED));
  }

  private synchronized void beginRun() {
    if (phase != Phase.STOPPED && run == null) {
      backoff.cancel();
      phase = Phase.RUNNING;
      idlePolls = 0;
      run = new Run<>(system, projection, stored, progress);
      CompletableFuture.completedStage(run)
          .thenComposeAsync(
              it -> it.stream(this::mayBegin, false).to(Sink.ignore()).run(system), executor)
          .whenCompleteAsync((done, failure) -> runEnded(Causes.unwrapped(failure)), executor);
    }
  }

  /**
   * An instance that created its projection again after a drop would process all envelopes again.
   */
  private synchronized boolean mayBegin(ProjectionState state) {
    isDropped =
        begunIn != null
            && !state.header().exists()
            && (isDropped || state.header().generation() > begunIn.header().generation());
    if (isDropped) {
      LOG.warn("{} was dropped. When any of its instances starts again, all begin anew.", id);
    }
    begunIn = state;
    return !isDropped;
  }

  private synchronized void runEnded(@Nullable Throwable failure) {
    var isSystemTerminating = run.isOwnAbruptEnd(failure);
    run = null;
    if (phase == Phase.STOPPED || isSystemTerminating) {
      stop();
    } else if (phase == Phase.RESTARTING || failure instanceof Interrupted) {
      beginRun();
    } else if (failure == null) {
      phase = Phase.ENDED;
      LOG.info("{} has ended, because its source has completed.", id);
    } else {
      backOff(progress.runFailed(failure), failure);
    }
  }

  private void backOff(int failures, Throwable cause) {
    if (restarts.maxRestarts() >= 0 && failures > restarts.maxRestarts()) {
      phase = Phase.ENDED;
      LOG.error(
          "{} has failed {} times in a row, and has no restarts left. Resume it when the cause is"
              + " gone.",
          id,
          failures,
          cause);
      return;
    }
    // Differs between instances, and is the same in each run of a simulation.
    var jitter =
        new SplittableRandom(SystemClock.of(system).nanoTime() + id.hashCode()).nextDouble()
            * restarts.randomFactor();
    var millis =
        (long)
            ((1 + jitter)
                * Math.min(
                    restarts.maxBackoff().toMillis(),
                    Math.scalb((double) restarts.minBackoff().toMillis(), failures - 1)));
    LOG.warn("{} has failed, and continues from its stored offset in {} ms.", id, millis, cause);
    phase = Phase.BACKING_OFF;
    backoff = Timers.once(system.scheduler(), Duration.ofMillis(millis), this::beginRun, executor);
  }

  private void schedulePoll() {
    Timers.once(
        system.scheduler(),
        POLL_INTERVAL,
        () -> {
          if (!stopped.isDone()) {
            poll().whenComplete((done, failure) -> schedulePoll());
          }
        },
        executor);
  }

  /**
   * An answer that lacks earlier writes is outdated, or the recovery of a lost quorum has lost
   * them. A linearizable read tells these apart.
   */
  private CompletionStage<Void> poll() {
    var lacksWrites = lackingKnownWrites();
    return stored
        .read(new ReadProjection(id.name(), key, /* mayBeStale= */ true))
        .thenCompose(
            state ->
                lacksWrites.test(state)
                    ? stored.state(key)
                    : CompletableFuture.completedStage(state))
        .thenAcceptAsync(state -> observe(state, lacksWrites.test(state)), executor);
  }

  /** Tests whether a state lacks a write that this instance knows of now. */
  private synchronized Predicate<ProjectionState> lackingKnownWrites() {
    var begun = begunIn;
    if (begun == null) {
      return state -> false;
    }
    var offsets = run == null ? List.<StoredOffset>of() : run.offsets.all();
    return state ->
        state.header().generation() == begun.header().generation()
            ? state.pauseOf(key).at() < begun.pauseOf(key).at()
                || !offsets.stream().allMatch(state::hasReached)
            : state.header().generation() < begun.header().generation();
  }

  private synchronized void observe(ProjectionState state, boolean hasLostWrites) {
    if (phase == Phase.STOPPED) {
      return;
    } else if (begunIn == null) {
      begunIn = state; // No run has reached the store yet.
    } else if (hasLostWrites
        || isDropped && state.header().exists()
        || state.header().generation() > begunIn.header().generation()
        || state.pauseOf(key).at() > begunIn.pauseOf(key).at()) {
      progress.forgetFailures();
      phase = Phase.RESTARTING;
      Optional.ofNullable(run).ifPresentOrElse(Run::stop, this::beginRun);
    } else if (run != null) {
      run.observe(state);
      if (progress.isIdle() && ++idlePolls >= IDLE_POLLS) {
        progress.forgetFailures();
      }
    }
  }

  /** Does not wait for a back-off, but for the handler. */
  @Override
  public synchronized Future<Done> stop() {
    phase = Phase.STOPPED;
    backoff.cancel();
    Optional.ofNullable(run).ifPresentOrElse(Run::stop, () -> stopped.complete(Done.done()));
    return PluginStore.toScala(unlisted);
  }

  @Override
  public Future<Option<O>> getOffset() {
    return PluginStore.toScala(
        stored
            .state(key)
            .thenApplyAsync(
                state -> OptionConverters.toScala(offsetsIn(state).<O>latest()), executor));
  }

  @Override
  public Future<Done> setOffset(Option<O> offset) {
    if (projection.processing.indexes().isPresent()) {
      LOG.warn(
          "The offset of {} is changed by hand, and its view keeps its rows. To begin again with an"
              + " empty view, rebuild it.",
          id);
    }
    var indexes = projection.processing.indexes();
    return PluginStore.toScala(
        stored
            .state(key)
            .thenComposeAsync(
                state -> {
                  var generation = state.header().generation();
                  var next =
                      offset.isEmpty()
                          ? offsetsIn(state).cleared()
                          : offsetsIn(state).after(Stream.of(offset.get()), 0);
                  return stored
                      .write(new Register(id.name(), generation, id.key(), indexes, List.of()))
                      .thenCompose(
                          registration ->
                              new InstanceRun(stored, id.key(), generation, registration)
                                  .commit(next, Optional.empty()));
                },
                executor)
            .thenApply(committed -> Done.done()));
  }

  private KnownOffsets offsetsIn(ProjectionState state) {
    var offsets = new KnownOffsets(store, id.key(), true);
    offsets.learn(state);
    return offsets;
  }

  @Override
  public Future<Option<ManagementState>> getManagementState() {
    return PluginStore.toScala(
        stored
            .state(key)
            .thenApply(state -> Option.apply(new ManagementState(state.pauseOf(key).isPaused()))));
  }

  @Override
  public Future<Done> setPaused(boolean isPaused) {
    return PluginStore.toScala(stored.setPaused(key, isPaused));
  }
}
