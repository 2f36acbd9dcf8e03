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
 * Switches the readers of a view (a read model in the event store, which a projection fills) to its
 * rebuild when the rebuild has caught up. A rebuild fills a new <em>build</em> (a separate set of
 * offsets and rows), while readers still use the <em>served</em> build. The projection instances
 * that fill the new build call {@link #attempt} repeatedly.
 *
 * <p>Catching up once is not enough. While the rebuild reaches event 100, the served build may
 * commit event 101. A reader could see the effect of event 101, and then see it disappear after the
 * switch. So the served build is first <em>frozen</em>, which stops it from processing events, and
 * the rebuild catches up once more.
 *
 * <p>If the rebuild does not catch up, for example because one of its instances has just failed,
 * the served build is normally <em>thawed</em> so that it processes events again, and a later
 * attempt starts over. Each step is stored, so an attempt may be interrupted at any point, and any
 * number of attempts may run concurrently. During a freeze, every instance of the rebuild makes
 * attempts, so the freeze can end even if the node that started it has crashed.
 *
 * @param buildNumber the number of the build that the rebuild fills
 * @param pause returns a stage that completes when the rebuild's backlog (its unprocessed events)
 *     should be checked again
 */
public record RebuildSwitchover(
    StoredProjection stored, long buildNumber, Supplier<CompletionStage<Done>> pause) {

  private static final Logger LOG = LoggerFactory.getLogger(RebuildSwitchover.class);

  private static final Duration PAUSE = Duration.ofMillis(100);

  /**
   * The maximum number of pauses (calls of {@link #pause}) for which an attempt waits for the
   * rebuild to catch up before the freeze. If the rebuild needs longer, it is still too far behind,
   * and the attempt ends without freezing the served build.
   */
  private static final int PAUSES_BEFORE_FREEZE = 10;

  /**
   * The maximum number of pauses for which an attempt waits for the rebuild to catch up during a
   * freeze. After that, the served build is normally thawed.
   */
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
   * Performs as many steps of the switch as are currently possible.
   *
   * @param instance the key of the calling instance's {@code ProjectionId}. Until the served build
   *     is frozen, only the instance with the lowest key does any work
   */
  public CompletionStage<Done> attempt(String instance) {
    return stored
        .state(Optional.empty())
        .thenCompose(state -> {
          if (!hasThisRebuild(state)) {
            return completedStage(Done.done());
          }
          return state.header().isFrozen() ? switchOrThaw(state) : freezeIfClose(state, instance);
        });
  }

  private CompletionStage<Done> freezeIfClose(ProjectionState state, String instance) {
    if (!isFirst(instance, positionsIn(state))) {
      return completedStage(Done.done());
    }
    return hasAllEvents(state, PAUSES_BEFORE_FREEZE)
        .thenCompose(isClose ->
            isClose
                ? take(Step.FREEZE, state).thenCompose(header -> attempt(instance))
                : completedStage(Done.done()));
  }

  /**
   * Switches to the rebuild if the rebuild catches up in time. Otherwise, this method thaws the
   * served build.
   *
   * <p>A served build that may read an external source, such as Kafka, is not thawed. Such a build
   * is normally frozen for the whole rebuild, from its start. If both builds ran, they would be
   * consumers in one consumer group, and each would receive only some of the records (see {@link
   * RebuildRules#canRunBesideRebuild}).
   *
   * @param frozen a state that was read during the freeze. While the freeze lasts, the served build
   *     contains only events that were already stored when this state was read
   */
  private CompletionStage<Done> switchOrThaw(ProjectionState frozen) {
    return hasAllEvents(frozen, PAUSES_WHILE_FROZEN)
        .exceptionally(failure -> {
          LOG.debug("The backlog of the rebuild of {} is unknown.", stored.name(), failure);
          return false;
        })
        .thenCompose(hasCaughtUp -> hasCaughtUp ? switchReaders(frozen) : thaw(frozen));
  }

  private CompletionStage<Done> switchReaders(ProjectionState frozen) {
    return take(Step.SWITCH, frozen)
        .thenApply(header -> {
          if (header.buildNumber() == buildNumber) {
            LOG.info(
                "The rebuild of view {} is complete, and readers now see its rows.", stored.name());
          }
          return Done.done();
        });
  }

  private CompletionStage<Done> thaw(ProjectionState frozen) {
    if (!RebuildRules.canRunBesideRebuild(frozen)) {
      return completedStage(Done.done());
    }
    return take(Step.THAW, frozen)
        .thenApply(header -> {
          if (header.rebuild().thaws() > frozen.header().rebuild().thaws()) {
            LOG.warn(
                "The switch of view {} to its rebuild was abandoned, because the rebuild did"
                    + " not catch up. The projection resumes updating the old rows, and the"
                    + " switch will be retried. `pekko-raft ctl projections {}` shows the"
                    + " rebuild's instances.",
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

  /**
   * Returns true if the rebuild processes all events that are stored now, within the given number
   * of calls of {@link #pause}. The result is false if the projection itself is paused, for example
   * with {@code ctl pause}. It is also false if something else prevents the switch, such as an
   * instance of the rebuild that has not started (see {@link RebuildRules#obstacle}).
   */
  private CompletionStage<Boolean> hasAllEvents(ProjectionState state, int pauses) {
    if (!isReady(state)) {
      return completedStage(false);
    }
    // Also check that the rebuild has missed no events. The store marks an event as deleted, and
    // physically removes ("sweeps") it in the same write or later. An event that was swept before
    // the rebuild had read it does not appear in the backlog, and the rebuild's stored state may
    // not show the loss yet.
    var gaps = new GapDetector(stored, buildNumber);
    return catchesUp(positionsIn(state), SourceBacklog.NOW, pauses)
        .thenCompose(hasNoBacklog ->
            hasNoBacklog
                ? gaps.lacksSweptEvents(state.rebuilding().orElseThrow()).thenApply(lacks -> !lacks)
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

  /**
   * Polls the rebuild's backlog, and returns true if it becomes empty within the given number of
   * pauses. After each pause, this method returns false at once if it finds that something else
   * prevents the switch, for example that the rebuild has been canceled (see {@link #isReady}).
   *
   * @param positions how far the rebuild has processed each part of its source
   * @param upTo the offset up to which events count as backlog, or {@link SourceBacklog#NOW} for
   *     the end of the source at the first poll. Later polls keep that offset, because under load
   *     the end of the source keeps advancing
   */
  private CompletionStage<Boolean> catchesUp(List<Position> positions, long upTo, int pauses) {
    return stored
        .client()
        .findBacklog(positions, upTo, /* mayBeStale= */ false, stored.timeout())
        .thenCompose(backlog -> {
          if (backlog.isEmpty() || pauses == 0) {
            return completedStage(backlog.isEmpty());
          }
          var behind = backlog.waiting().stream().map(it -> it.position().feed()).toList();
          var target = upTo == SourceBacklog.NOW ? backlog.end() : upTo;
          return pause
              .get()
              .thenCompose(done -> stored.state(Optional.empty()))
              .thenCompose(state ->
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
