package io.pekkoraft.internal.projection.view;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild.Step;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.RebuildRules;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.SourceBacklog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches the readers of a view to its rebuild when that has caught up.
 *
 * <p>Catching up once is not enough. While the rebuild reaches event 100, the served generation may
 * commit 101, which a reader would see and then lose. So the served generation is frozen first, and
 * the rebuild catches up once more. That usually takes a few requests.
 *
 * <p>If the rebuild does not catch up, for example because one of its instances has just failed,
 * the served generation is thawed, and a later attempt begins again. Each step is stored, so an
 * attempt may end anywhere, and any number may run at once. Every instance makes attempts during a
 * freeze, so the freeze also ends if the node that began it has crashed.
 *
 * @param buildNumber that the rebuild fills
 * @param pause waits before the next look at the backlog
 */
public record RebuildSwitchover(
    StoredProjection stored, long buildNumber, Supplier<CompletionStage<Done>> pause) {

  private static final Logger LOG = LoggerFactory.getLogger(RebuildSwitchover.class);

  private static final Duration PAUSE = Duration.ofMillis(100);

  /** A rebuild that needs more pauses is not close enough to freeze the served generation. */
  private static final int PAUSES_BEFORE_FREEZE = 10;

  /** The served generation stands still for about this many pauses before it is thawed. */
  private static final int PAUSES_WHILE_FROZEN = 50;

  public static RebuildSwitchover of(
      ActorSystem<?> system, StoredProjection stored, long buildNumber) {
    return new RebuildSwitchover(
        stored,
        buildNumber,
        () -> {
          var pause = new CompletableFuture<Done>();
          var executor = RaftDispatchers.clients(system);
          SchedulerTimers.once(
              system.scheduler(), PAUSE, () -> pause.complete(Done.done()), executor);
          return pause;
        });
  }

  /**
   * Takes the steps that are possible now.
   *
   * @param instance the caller's key. Until the freeze, only the one with the lowest key does the
   *     work
   */
  public CompletionStage<Done> attempt(String instance) {
    return stored
        .state(Optional.empty())
        .thenCompose(
            state -> {
              if (!hasThisRebuild(state)) {
                return completedStage(Done.done());
              }
              return state.header().isFrozen()
                  ? switchOrThaw(state)
                  : freezeIfClose(state, instance);
            });
  }

  private CompletionStage<Done> freezeIfClose(ProjectionState state, String instance) {
    if (!isFirst(instance, positionsIn(state))) {
      return completedStage(Done.done());
    }
    return hasAllEvents(state, PAUSES_BEFORE_FREEZE)
        .thenCompose(
            isClose ->
                isClose
                    ? take(Step.FREEZE, state).thenCompose(header -> attempt(instance))
                    : completedStage(Done.done()));
  }

  /**
   * @param frozen was read during the freeze, so the served generation has no later event
   */
  private CompletionStage<Done> switchOrThaw(ProjectionState frozen) {
    return hasAllEvents(frozen, PAUSES_WHILE_FROZEN)
        .exceptionally(
            failure -> {
              LOG.debug("The backlog of the rebuild of {} is unknown.", stored.name(), failure);
              return false;
            })
        .thenCompose(
            hasCaughtUp ->
                hasCaughtUp
                    ? take(Step.SWITCH, frozen).thenApply(header -> Done.done())
                    : thaw(frozen));
  }

  private CompletionStage<Done> thaw(ProjectionState frozen) {
    if (!RebuildRules.canRunBesideRebuild(frozen)) {
      return completedStage(Done.done());
    }
    return take(Step.THAW, frozen)
        .thenApply(
            header -> {
              if (header.rebuild().thaws() > frozen.header().rebuild().thaws()) {
                LOG.warn(
                    "The switch of view {} to its rebuild was abandoned, because the rebuild did"
                        + " not catch up. The old rows take events again, and the switch is"
                        + " retried. `pekko-raft ctl projections {}` shows the rebuild's"
                        + " instances.",
                    stored.name(),
                    stored.name());
              }
              return Done.done();
            });
  }

  private CompletionStage<Header> take(Step step, ProjectionState basedOn) {
    var thaws = basedOn.header().rebuild().thaws();
    return stored.write(new ChangeRebuild(stored.name(), buildNumber, step, thaws));
  }

  /** Whether the rebuild processes all events that are stored now, within a number of pauses. */
  private CompletionStage<Boolean> hasAllEvents(ProjectionState state, int pauses) {
    if (!isReady(state)) {
      return completedStage(false);
    }
    // A swept event is in no backlog, and the rebuild may not have stored its gap yet.
    var gaps = new GapDetector(stored, buildNumber);
    return catchesUp(positionsIn(state), SourceBacklog.NOW, pauses)
        .thenCompose(
            hasNoBacklog ->
                hasNoBacklog
                    ? gaps.lacksSweptEvents(state.rebuilding().orElseThrow())
                        .thenApply(lacks -> !lacks)
                    : completedStage(false));
  }

  private boolean hasThisRebuild(ProjectionState state) {
    return state.header().ofRebuild().filter(it -> it.buildNumber() == buildNumber).isPresent();
  }

  private boolean isReady(ProjectionState state) {
    return hasThisRebuild(state)
        && !state.header().pause().isPaused()
        && RebuildRules.obstacle(state).isEmpty();
  }

  private static List<Position> positionsIn(ProjectionState state) {
    return SourcePositions.of(state.rebuilding().orElseThrow());
  }

  private static boolean isFirst(String instance, List<Position> positions) {
    var keys = positions.stream().flatMap(it -> it.instance().stream());
    return keys.min(String::compareTo).equals(Optional.of(instance));
  }

  /** The target stays that of the first look, because under load the source's end moves on. */
  private CompletionStage<Boolean> catchesUp(List<Position> positions, long upTo, int pauses) {
    return stored
        .client()
        .findBacklog(positions, upTo, /* mayBeStale= */ false, stored.timeout())
        .thenCompose(
            backlog -> {
              if (backlog.isEmpty() || pauses == 0) {
                return completedStage(backlog.isEmpty());
              }
              var behind = backlog.waiting().stream().map(it -> it.position().feed()).toList();
              var target = upTo == SourceBacklog.NOW ? backlog.end() : upTo;
              return pause
                  .get()
                  .thenCompose(done -> stored.state(Optional.empty()))
                  .thenCompose(
                      state ->
                          isReady(state)
                              ? catchesUp(within(behind, positionsIn(state)), target, pauses - 1)
                              : completedStage(false));
            });
  }

  private static List<Position> within(List<Feed> feeds, List<Position> positions) {
    Predicate<Position> overlaps =
        position -> feeds.stream().anyMatch(feed -> position.feed().within(feed).isPresent());
    return positions.stream().filter(overlaps).toList();
  }
}
