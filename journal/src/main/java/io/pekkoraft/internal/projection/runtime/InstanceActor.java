package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.common.util.JournalDispatchers;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.view.GapDetector;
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
 * The actor that manages the life cycle of one projection instance. It starts a {@link
 * ProjectionRun} (one execution of the instance's stream and handler), and starts another run when
 * necessary, until Pekko's {@code ProjectionBehavior} stops the instance. The <em>stored state</em>
 * is the {@link ProjectionState} that the event store keeps for the projection.
 *
 * <p>Each phase of the actor is a behavior. The usual transitions are:
 *
 * <pre>
 * phase       waits for                            next phase
 * starting    the stored state                     running, or waiting
 * running     the run to terminate                 backingOff to retry a failure, or ended
 *             a directive                          restarting
 *             a request to stop                    stopping
 * restarting  the run to terminate                 starting
 * backingOff  the delay to elapse, or a directive  starting
 * ended       a directive                          starting
 * waiting     a state that allows a run            starting
 * stopping    the run to terminate                 the actor stops
 * </pre>
 *
 * A <em>directive</em> is a change of the projection's stored state that requires a restart (see
 * {@link InstanceDirectives}). For example, an operator may pause the projection, drop (remove) it,
 * or rebuild it so that it processes its source again. The actor polls the stored state once per
 * second. A paused instance is in the phase {@code running}, with a run that reads nothing, as in
 * Pekko's own projections. An instance of a dropped projection is in the phase {@code waiting}
 * until the projection is created again, normally by a newly started instance.
 *
 * <p>An instance that fills a view (a set of tables in the event store) has two actors, so that it
 * can update the old and the new rows independently during a rebuild. The old rows with their
 * offsets form one <em>build</em>, and the new rows with their offsets form another. Each actor
 * sees only the build that its {@link BuildSelector} selects.
 *
 * <p>An actor starts a run only after its previous run has terminated. The actor does not call
 * application code, so it stays responsive while a handler blocks.
 */
final class InstanceActor<O, E> {
  private static final Logger LOG = LoggerFactory.getLogger(InstanceActor.class);

  /**
   * The interval at which an instance checks whether it has been paused or rebuilt. The check
   * accepts a stale state, because a linearizable read would cause messages between Raft peers even
   * while the instance is idle.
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
   * Notifies the actor that its run has terminated.
   *
   * @param failure the exception with which the run has terminated, or null if it has terminated
   *     normally
   */
  private record RunEnded(@Nullable Throwable failure) implements Message {}

  /** The only interface through which other classes control the actor. */
  interface Handle {
    /**
     * Stops the actor. The returned stage completes when the actor has stopped. Stopping waits for
     * the handler to finish, but does not wait for a back-off delay.
     */
    CompletionStage<Done> stop();
  }

  private final ActorContext<Message> context;
  private final TimerScheduler<Message> timers;
  private final ActorSystem<?> system;
  private final StoreProjection<O, E> projection;
  private final ProjectionId id;
  private final StoredProjection stored;
  private final BuildSelector selector;
  private final RestartSettings restarts;
  private final LocalInstances.Listing listing;
  private final CompletableFuture<Done> stopped;
  private final InstanceProgress progress;

  /**
   * The first stored state that the instance read, or null until the store has responded. If the
   * projection was already dropped in this state, the instance creates the projection again. If the
   * projection is dropped later, the instance waits, so that it does not undo the drop (see {@link
   * InstanceDirectives#reasonToWait}).
   */
  private @Nullable ProjectionState first;

  /**
   * The stored state in which the instance last started, or null until the store has responded.
   * Polled states are compared with this state to detect new directives.
   */
  private @Nullable ProjectionState begunIn;

  /**
   * The latest attempt to switch the view's readers to the rebuilt rows: see {@link
   * #attemptSwitch}.
   */
  private CompletableFuture<Done> switchover = CompletableFuture.completedFuture(Done.done());

  /** The latest search for a gap of this instance: see {@link #checkForGap}. */
  private CompletableFuture<Done> gapCheck = CompletableFuture.completedFuture(Done.done());

  /** Completes when the most recently started run has terminated. */
  private CompletableFuture<Done> runEnd = CompletableFuture.completedFuture(Done.done());

  static <O, E> Handle spawn(
      ActorSystem<?> system,
      StoreProjection<O, E> projection,
      StoredProjection stored,
      BuildSelector selector) {
    // Read the settings here, so that invalid settings fail the caller.
    var restarts = projection.options.restarts(system);
    var listing = LocalInstances.get(system).newListing();
    var stopped = new CompletableFuture<Done>();
    Behavior<Message> behavior =
        Behaviors.setup(context ->
            Behaviors.withTimers(timers ->
                new InstanceActor<>(
                        context, timers, projection, stored, selector, restarts, listing, stopped)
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
      BuildSelector selector,
      RestartSettings restarts,
      LocalInstances.Listing listing,
      CompletableFuture<Done> stopped) {
    this.context = context;
    this.timers = timers;
    this.system = context.getSystem();
    this.projection = projection;
    this.id = projection.projectionId();
    this.stored = stored;
    this.selector = selector;
    this.restarts = restarts;
    this.listing = listing;
    this.stopped = stopped;
    this.progress = new InstanceProgress(id, ClusterClock.get(system));
    listing.publish(progress.report(false, Optional.empty()));
    schedulePoll();
  }

  // The phases

  /**
   * The phase that reads the stored state before a run starts. The read is linearizable, so it
   * reflects all directives that have been issued so far.
   */
  private Behavior<Message> starting() {
    timers.cancel(Simple.BACKOFF_ELAPSED);
    context.pipeToSelf(
        stored.state(Optional.of(id.key())).thenApply(selector::select),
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
    var reason = InstanceDirectives.reasonToWait(first, state, id.key(), selector);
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
   * The phase in which the run processes envelopes.
   *
   * @param upkeep the run's current background work, such as filling a new index of the view.
   *     Polled states are not passed to the run until this work has completed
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
      LOG.info(
          "{} has ended, because its source has completed.", PrintableText.line(id.toString()));
      progress.forgetFailures();
      return ended();
    } else if (failure instanceof Interrupted) {
      // The run has encountered a directive that no poll has seen yet, for example because the
      // store has rejected a commit.
      return starting();
    } else if (run.isOwnAbruptEnd(failure)) {
      return Behaviors.stopped(); // The actor system is terminating.
    }
    return failed(failure);
  }

  /**
   * The phase after a poll has detected a directive or a lost write. The run stores its offset and
   * stops, and then the actor returns to {@link #starting} without a delay.
   */
  private Behavior<Message> restarting(ProjectionRun<O, E> run) {
    run.stop();
    return withRun(run, polled -> Behaviors.same())
        .onMessage(RunEnded.class, end -> startingAfresh())
        .build();
  }

  /**
   * The phase that waits for the back-off delay after a failure. A directive cancels the delay,
   * because it may have removed the cause of the failure.
   */
  private Behavior<Message> backingOff(Duration delay) {
    listing.publish(progress.report(false, Optional.empty()));
    timers.startSingleTimer(Simple.BACKOFF_ELAPSED, delay);
    return withoutRun(this::startIfOrdered)
        .onMessageEquals(Simple.BACKOFF_ELAPSED, this::starting)
        .build();
  }

  /**
   * The phase after the source has completed, all restarts have been used up, or the projection has
   * turned out to be misconfigured. Another run starts only if a poll detects a directive or a lost
   * write (see {@link #poll}).
   */
  private Behavior<Message> ended() {
    listing.publish(progress.report(true, Optional.empty()));
    return withoutRun(this::startIfOrdered).build();
  }

  /**
   * The phase in which the instance must not run, for example because the projection has been
   * dropped. The instance starts again when the reason no longer applies.
   */
  private Behavior<Message> waiting(InstanceDirectives.Wait reason) {
    if (reason == InstanceDirectives.Wait.DROPPED) {
      LOG.warn("{} {}", PrintableText.line(id.toString()), PrintableText.line(reason.explanation));
    } else {
      LOG.debug("{} {}", PrintableText.line(id.toString()), PrintableText.line(reason.explanation));
    }
    listing.withdraw();
    return withoutRun(polled -> hasReasonToWait(polled) ? Behaviors.same() : startingAfresh())
        .build();
  }

  /**
   * The phase in which the run stores its offset and stops. The actor stops after the run has
   * terminated.
   */
  private Behavior<Message> stopping(ProjectionRun<O, E> run) {
    run.stop();
    return withRun(run, polled -> Behaviors.same())
        .onMessage(RunEnded.class, end -> Behaviors.stopped())
        .build();
  }

  // Message handling that the phases share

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
              run.stop(); // The run may still be active if the actor system is terminating.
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

  // Polling for directives

  /**
   * Returns the message handlers that poll the stored state. The next poll is scheduled only when
   * the previous poll has completed, so that polls do not pile up if the store is slow.
   */
  private BehaviorBuilder<Message> polling(Function<Polled, Behavior<Message>> onPolled) {
    return Behaviors.receive(Message.class)
        .onMessageEquals(Simple.POLL, this::poll)
        .onMessageEquals(Simple.POLL_FAILED, this::schedulePoll)
        .onMessage(
            Polled.class,
            polled -> {
              schedulePoll();
              if (begunIn == null) {
                // If the instance has never read the state, use this state as the basis for
                // detecting directives. Without a state to compare with, no directive could cancel
                // the back-off.
                remember(polled.state());
              }
              attemptSwitch(polled.state());
              checkForGap(polled.state());
              return onPolled.apply(polled);
            });
  }

  /**
   * If this actor fills the new rows of a rebuild, tries to switch the view's readers to these rows
   * (see {@link RebuildSwitchover}). This is a task of the actor and not of the run, because there
   * is no run after the source has completed. A failed attempt is repeated after a later poll.
   */
  private void attemptSwitch(ProjectionState state) {
    if (state.header().isOfRebuild() && switchover.isDone()) {
      switchover =
          RebuildSwitchover.of(system, stored, state.header().buildNumber())
              .attempt(id.key())
              .toCompletableFuture();
    }
  }

  /** Records a gap of a paused view. A failed check is repeated after a later poll. */
  private void checkForGap(ProjectionState state) {
    if (selector.follows(state) && gapCheck.isDone()) {
      var gaps = new GapDetector(stored, state.header().buildNumber());
      gapCheck = gaps.recordOfIdle(state, key -> false).toCompletableFuture();
    }
  }

  private Behavior<Message> schedulePoll() {
    timers.startSingleTimer(Simple.POLL, POLL_INTERVAL);
    return Behaviors.same();
  }

  /**
   * Reads the stored state, and tries again to acquire any slices that this instance reads but
   * another instance still owns. Slices move between instances when the number of instances changes
   * (see {@code SliceHandover}).
   *
   * <p>The read may be stale. If the response is missing a write that this instance has already
   * seen, the responding replica may merely be behind. A second, linearizable read therefore checks
   * whether the write is really gone. For example, a write can be lost if the Raft group that
   * stores the state is recovered after losing its quorum.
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
            .thenApply(selector::select)
            .thenCompose(state ->
                lacksWrites.test(state)
                    ? stored.state(key).thenApply(selector::select)
                    : CompletableFuture.completedStage(state))
            .thenCompose(state ->
                selector.follows(state)
                    ? stored.claimSlices(state, id.key()).thenApply(selector::select)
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
    return InstanceDirectives.reasonToWait(first, polled.state(), id.key(), selector).isPresent();
  }

  private Behavior<Message> startIfOrdered(Polled polled) {
    return requiresRestart(polled) ? startingAfresh() : Behaviors.same();
  }

  /**
   * Starts the instance again, for example after a directive. The failure count is reset, so that
   * the instance has its full number of restarts again.
   */
  private Behavior<Message> startingAfresh() {
    progress.forgetFailures();
    return starting();
  }

  // Failure handling

  private Behavior<Message> failedToStart(Throwable cause) {
    JournalDispatchers.projections(system)
        .execute(() -> projection.tell(observer -> observer.failed(id, cause)));
    return failed(cause);
  }

  private Behavior<Message> failed(Throwable cause) {
    var failedRuns = progress.runFailed(cause);
    if (cause instanceof ProcessingStrategy.Misconfigured) {
      LOG.error(
          "{} can't start. {}",
          PrintableText.line(id.toString()),
          PrintableText.line(String.valueOf(cause.getMessage())));
      return ended();
    } else if (restarts.maxRestarts() >= 0 && failedRuns > restarts.maxRestarts()) {
      LOG.error(
          "{} has failed {} times in a row, and has no restarts left. Resume it when the cause is"
              + " gone.",
          PrintableText.line(id.toString()),
          failedRuns,
          cause);
      return ended();
    }
    var delay = backoffAfter(failedRuns);
    LOG.warn(
        "{} has failed, and continues from its stored offset in {} ms.",
        PrintableText.line(id.toString()),
        delay.toMillis(),
        cause);
    return backingOff(delay);
  }

  /**
   * Returns the delay before the next restart. Apart from a random jitter, the delay doubles with
   * each failed run up to the configured maximum, like the back-off of Pekko's {@code
   * RestartSource}.
   */
  private Duration backoffAfter(int failedRuns) {
    var doubled = Math.scalb((double) restarts.minBackoff().toMillis(), failedRuns - 1);
    var bounded = Math.min(doubled, restarts.maxBackoff().toMillis());
    // Derive the seed from the clock and the id, so that the jitter differs between instances but
    // is reproducible in a simulation.
    var random = new SplittableRandom(SystemClock.of(system).nanoTime() + id.hashCode());
    return Duration.ofMillis(
        (long) (bounded * (1 + random.nextDouble() * restarts.randomFactor())));
  }
}
