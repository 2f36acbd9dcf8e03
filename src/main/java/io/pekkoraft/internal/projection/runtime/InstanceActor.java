package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.view.InstanceRun.Interrupted;
import io.pekkoraft.internal.projection.view.LocalInstances;
import io.pekkoraft.internal.projection.view.RebuildSwitchover;
import io.pekkoraft.internal.projection.view.StoredProjection;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.BehaviorBuilder;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.stream.RestartSettings;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of one instance of a projection. It keeps a {@link ProjectionRun} going until
 * Pekko's {@code ProjectionBehavior} stops it. Each phase is a behavior:
 *
 * <pre>
 * phase       what it waits for                          and then
 * starting    the stored state                           running, or waiting
 * running     the end of the run                         backingOff after a failure, else ended
 *             an order                                   restarting
 * restarting  the end of the run                         starting
 * backingOff  the end of the delay, or an order          starting
 * ended       an order                                   starting
 * waiting     the end of its reason, such as a drop      starting
 * stopping    the end of the run                         the actor stops
 * </pre>
 *
 * <p>An <em>order</em> is an operator's change of the stored state, such as a pause or a rebuild
 * ({@link InstanceDirectives}). The actor looks for one once a second. A paused instance is in the
 * phase {@code running}, with a run that reads nothing, as in Pekko's own projections.
 *
 * <p>An instance of a view has two actors. Each sees only the generation of its {@link
 * BuildSelector}.
 *
 * <p>A run begins only when the one before has ended, so two handlers of an instance never overlap.
 * The actor calls none of the application's code, so it goes on while a handler blocks.
 */
final class InstanceActor<O, E> {
  private static final Logger LOG = LoggerFactory.getLogger(InstanceActor.class);

  /**
   * How often an instance checks whether it was paused or rebuilt. The read may be stale, so that
   * idle instances cause no messages between the group's peers.
   */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private sealed interface Message {}

  private enum Simple implements Message {
    STOP,
    POLL,
    POLL_FAILED,
    BACKOFF_ELAPSED
  }

  private record StateRead(ProjectionState state) implements Message {}

  private record ReadFailed(Throwable cause) implements Message {}

  private record Polled(ProjectionState state, boolean hasLostWrites) implements Message {}

  private record Reported(InstanceProgress.Event event) implements Message {}

  /**
   * @param failure null if the source has completed, or the run was stopped
   */
  private record RunEnded(@Nullable Throwable failure) implements Message {}

  /** The one way to reach the actor from outside. */
  interface Handle {
    /** Completes when the actor has stopped. That waits for the handler, but for no back-off. */
    CompletionStage<Done> stop();
  }

  private final ActorContext<Message> context;
  private final TimerScheduler<Message> timers;
  private final ActorSystem<?> system;
  private final StoreProjection<O, E> projection;
  private final ProjectionId id;
  private final StoredProjection stored;
  private final BuildSelector lane;
  private final RestartSettings restarts;
  private final LocalInstances.Listing listing;
  private final CompletableFuture<Done> stopped;
  private final InstanceProgress progress;

  /** The first state that the instance has read. Null until the store has answered. */
  private @Nullable ProjectionState first;

  /** The state in which it has last started; a later order is new. Null like {@link #first}. */
  private @Nullable ProjectionState begunIn;

  /** The latest attempt to end the rebuild that it takes part in. */
  private CompletableFuture<Done> switchover = CompletableFuture.completedFuture(Done.done());

  /** The end of the run that has begun last. */
  private CompletableFuture<Done> runEnd = CompletableFuture.completedFuture(Done.done());

  static <O, E> Handle spawn(
      ActorSystem<?> system,
      StoreProjection<O, E> projection,
      StoredProjection stored,
      BuildSelector lane) {
    var restarts = projection.options.restarts(system); // Invalid settings fail the caller.
    var listing = LocalInstances.get(system).newListing();
    var stopped = new CompletableFuture<Done>();
    Behavior<Message> behavior =
        Behaviors.setup(
            context ->
                Behaviors.withTimers(
                    timers ->
                        new InstanceActor<>(
                                context,
                                timers,
                                projection,
                                stored,
                                lane,
                                restarts,
                                listing,
                                stopped)
                            .starting()));
    var actor =
        system.systemActorOf(
            behavior,
            LocalInstances.get(system).newActorName("raft-projection"),
            RaftDispatchers.CLIENTS);
    return () -> {
      actor.tell(Simple.STOP);
      return stopped;
    };
  }

  private InstanceActor(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      StoreProjection<O, E> projection,
      StoredProjection stored,
      BuildSelector lane,
      RestartSettings restarts,
      LocalInstances.Listing listing,
      CompletableFuture<Done> stopped) {
    this.context = context;
    this.timers = timers;
    this.system = context.getSystem();
    this.projection = projection;
    this.id = projection.projectionId();
    this.stored = stored;
    this.lane = lane;
    this.restarts = restarts;
    this.listing = listing;
    this.stopped = stopped;
    this.progress = new InstanceProgress(id, ClusterClock.get(system));
    listing.publish(progress.report(false, Optional.empty()));
    schedulePoll();
  }

  // The phases

  /** Reads the stored state. The read is linearizable, so it has all orders up to now. */
  private Behavior<Message> starting() {
    timers.cancel(Simple.BACKOFF_ELAPSED);
    context.pipeToSelf(
        stored.state(Optional.of(id.key())).thenApply(lane::select),
        (state, failure) ->
            failure == null
                ? new StateRead(state)
                : new ReadFailed(ExceptionCauses.unwrapped(failure)));
    return withoutRun(polled -> Behaviors.same())
        .onMessage(StateRead.class, read -> beginIn(read.state()))
        .onMessage(ReadFailed.class, read -> failedToStart(read.cause()))
        .build();
  }

  private Behavior<Message> beginIn(ProjectionState state) {
    remember(state);
    progress.runBegins(state);
    var reason = InstanceDirectives.reasonToWait(first, state, id.key(), lane);
    if (reason.isPresent()) {
      return waiting(reason.get());
    }
    Invariant.check(runEnd.isDone(), "a run must begin only when the one before has ended");
    var self = context.getSelf();
    var run =
        new ProjectionRun<>(
            system, projection, stored, state, event -> self.tell(new Reported(event)));
    runEnd = run.start().toCompletableFuture();
    context.pipeToSelf(runEnd, (done, failure) -> new RunEnded(ExceptionCauses.unwrapped(failure)));
    publish(run);
    return running(run, CompletableFuture.completedFuture(Done.done()));
  }

  /**
   * The run processes envelopes.
   *
   * @param upkeep what the run does beside that, such as filling an index. It gets no further state
   *     until that is done
   */
  private Behavior<Message> running(ProjectionRun<O, E> run, CompletableFuture<?> upkeep) {
    return withRun(
            run,
            polled -> {
              if (requiresRestart(polled)) {
                return restarting(run);
              }
              if (run.intake.isIdle()) {
                progress.wasIdle();
              }
              return upkeep.isDone() ? running(run, run.observe(polled.state())) : Behaviors.same();
            })
        .onMessage(RunEnded.class, end -> afterRun(run, end.failure()))
        .build();
  }

  private Behavior<Message> afterRun(ProjectionRun<O, E> run, @Nullable Throwable failure) {
    if (failure == null) {
      LOG.info("{} has ended, because its source has completed.", id);
      progress.forgetFailures();
      return ended();
    } else if (failure instanceof Interrupted) {
      return starting(); // A commit has met an order before the poll has.
    } else if (run.isOwnAbruptEnd(failure)) {
      return Behaviors.stopped(); // The actor system terminates.
    }
    return failed(failure);
  }

  /** An order has arrived. The run stores its offset and stops, and the next follows at once. */
  private Behavior<Message> restarting(ProjectionRun<O, E> run) {
    run.stop();
    return withRun(run, polled -> Behaviors.same())
        .onMessage(RunEnded.class, end -> startingAfresh())
        .build();
  }

  /** Waits after a failure. An order ends the wait, because it may have removed the cause. */
  private Behavior<Message> backingOff(Duration delay) {
    listing.publish(progress.report(false, Optional.empty()));
    timers.startSingleTimer(Simple.BACKOFF_ELAPSED, delay);
    return withoutRun(this::startIfOrdered)
        .onMessageEquals(Simple.BACKOFF_ELAPSED, this::starting)
        .build();
  }

  /** The source has completed, or no restart is left. Only an order begins another run. */
  private Behavior<Message> ended() {
    listing.publish(progress.report(true, Optional.empty()));
    return withoutRun(this::startIfOrdered).build();
  }

  /** The projection has no use for this instance, for as long as the reason lasts. */
  private Behavior<Message> waiting(InstanceDirectives.Wait reason) {
    if (reason == InstanceDirectives.Wait.DROPPED) {
      LOG.warn("{} {}", id, reason.explanation);
    } else {
      LOG.debug("{} {}", id, reason.explanation);
    }
    listing.withdraw();
    return withoutRun(polled -> hasReasonToWait(polled) ? Behaviors.same() : startingAfresh())
        .build();
  }

  /** The run stores its offset and stops, and then the actor does. */
  private Behavior<Message> stopping(ProjectionRun<O, E> run) {
    run.stop();
    return withRun(run, polled -> Behaviors.same())
        .onMessage(RunEnded.class, end -> Behaviors.stopped())
        .build();
  }

  // What the phases have in common

  private BehaviorBuilder<Message> withRun(
      ProjectionRun<O, E> run, Function<Polled, Behavior<Message>> onPolled) {
    return polling(
            polled -> {
              publish(run);
              return onPolled.apply(polled);
            })
        .onMessage(
            Reported.class,
            reported -> {
              progress.apply(reported.event());
              publish(run);
              return Behaviors.same();
            })
        .onMessageEquals(Simple.STOP, () -> stopping(run))
        .onSignalEquals(
            PostStop.instance(),
            () -> {
              run.stop(); // It has not ended if the actor system terminates.
              return onStopped();
            });
  }

  private BehaviorBuilder<Message> withoutRun(Function<Polled, Behavior<Message>> onPolled) {
    return polling(onPolled)
        .onMessageEquals(Simple.STOP, Behaviors::stopped)
        .onSignalEquals(PostStop.instance(), this::onStopped);
  }

  private Behavior<Message> onStopped() {
    listing.withdraw();
    stopped.complete(Done.done());
    return Behaviors.same();
  }

  private void publish(ProjectionRun<O, E> run) {
    listing.publish(progress.report(false, run.intake.pendingSince()));
  }

  // Orders

  /** The next poll is scheduled when one has ended, so a slow store gets one at a time. */
  private BehaviorBuilder<Message> polling(Function<Polled, Behavior<Message>> onPolled) {
    return Behaviors.receive(Message.class)
        .onMessageEquals(Simple.POLL, this::poll)
        .onMessageEquals(Simple.POLL_FAILED, this::schedulePoll)
        .onMessage(
            Polled.class,
            polled -> {
              schedulePoll();
              if (begunIn == null) {
                remember(polled.state()); // Or no order could be newer, and end the back-off.
              }
              attemptSwitch(polled.state());
              return onPolled.apply(polled);
            });
  }

  /** It needs no run, because the source may have completed. A later poll repeats a failure. */
  private void attemptSwitch(ProjectionState state) {
    if (state.header().isOfRebuild() && switchover.isDone()) {
      switchover =
          RebuildSwitchover.of(system, stored, state.header().buildNumber())
              .attempt(id.key())
              .toCompletableFuture();
    }
  }

  private Behavior<Message> schedulePoll() {
    timers.startSingleTimer(Simple.POLL, POLL_INTERVAL);
    return Behaviors.same();
  }

  /**
   * A poll may be answered by any replica. If the answer lacks a write that this instance knows of,
   * either the replica lags, or the recovery of a lost quorum has lost the write. A linearizable
   * read tells these apart.
   */
  private Behavior<Message> poll() {
    var key = Optional.of(id.key());
    var begun = begunIn;
    var offsets = progress.offsets();
    Predicate<ProjectionState> lacksWrites =
        state -> begun != null && InstanceDirectives.lacksWrites(begun, offsets, state, id.key());
    context.pipeToSelf(
        stored
            .read(new ReadProjection(id.name(), key, /* mayBeStale= */ true))
            .thenApply(lane::select)
            .thenCompose(
                state ->
                    lacksWrites.test(state)
                        ? stored.state(key).thenApply(lane::select)
                        : CompletableFuture.completedStage(state))
            .thenCompose(
                state ->
                    lane.follows(state)
                        ? stored.claimSlices(state, id.key()).thenApply(lane::select)
                        : CompletableFuture.completedStage(state)),
        (state, failure) ->
            failure == null ? new Polled(state, lacksWrites.test(state)) : Simple.POLL_FAILED);
    return Behaviors.same();
  }

  private void remember(ProjectionState state) {
    begunIn = state;
    if (first == null) {
      first = state;
    }
  }

  private boolean requiresRestart(Polled polled) {
    return polled.hasLostWrites()
        || InstanceDirectives.requireRestart(begunIn, polled.state(), id.key())
        || hasReasonToWait(polled);
  }

  private boolean hasReasonToWait(Polled polled) {
    return InstanceDirectives.reasonToWait(first, polled.state(), id.key(), lane).isPresent();
  }

  private Behavior<Message> startIfOrdered(Polled polled) {
    return requiresRestart(polled) ? startingAfresh() : Behaviors.same();
  }

  /** After an order, the instance has all of its restarts again. */
  private Behavior<Message> startingAfresh() {
    progress.forgetFailures();
    return starting();
  }

  // Failures

  private Behavior<Message> failedToStart(Throwable cause) {
    RaftDispatchers.projections(system)
        .execute(() -> projection.tell(observer -> observer.failed(id, cause)));
    return failed(cause);
  }

  private Behavior<Message> failed(Throwable cause) {
    var failedRuns = progress.runFailed(cause);
    if (cause instanceof ProcessingStrategy.Misconfigured) {
      LOG.error("{} can't start. {}", id, cause.getMessage());
      return ended();
    } else if (restarts.maxRestarts() >= 0 && failedRuns > restarts.maxRestarts()) {
      LOG.error(
          "{} has failed {} times in a row, and has no restarts left. Resume it when the cause is"
              + " gone.",
          id,
          failedRuns,
          cause);
      return ended();
    }
    var delay = backoffAfter(failedRuns);
    LOG.warn(
        "{} has failed, and continues from its stored offset in {} ms.",
        id,
        delay.toMillis(),
        cause);
    return backingOff(delay);
  }

  /** Doubles with each failure, like the back-off of Pekko's {@code RestartSource}. */
  private Duration backoffAfter(int failedRuns) {
    var doubled = Math.scalb((double) restarts.minBackoff().toMillis(), failedRuns - 1);
    var bounded = Math.min(doubled, restarts.maxBackoff().toMillis());
    // Differs between instances, and is the same in each run of a simulation.
    var random = new SplittableRandom(SystemClock.of(system).nanoTime() + id.hashCode());
    return Duration.ofMillis(
        (long) (bounded * (1 + random.nextDouble() * restarts.randomFactor())));
  }
}
