package io.pekkoraft.store.javadsl;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.projection.admin.InstanceRetirement;
import io.pekkoraft.internal.projection.admin.ProjectionMonitor;
import io.pekkoraft.internal.projection.admin.ProjectionReader;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild.Step;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RollBack;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.RebuildRules;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.SourceStarts;
import io.pekkoraft.internal.projection.view.GapDetector;
import io.pekkoraft.internal.projection.view.OffsetMove;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import java.time.Instant;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Shows and controls the projections that keep their offsets in the event store, and their views.
 * It works on any node, also one that has neither their classes nor Pekko Projection. Running
 * instances follow a change within about a second.
 *
 * <pre>{@code
 * var projections = RaftStore.get(system).projections();
 * projections.status("balances").thenAccept(status -> log.info("{}", status.state()));
 * projections.pause("old-report").thenCompose(done -> projections.drop("old-report"));
 * }</pre>
 *
 * <p>Thread-safe; callbacks may block. A stage fails with a {@link NoSuchElementException} if there
 * is no such projection, instance, view or table, and with a {@link io.pekkoraft.RaftException} if
 * a group does not answer within {@code pekko-raft.client.timeout}.
 */
@ApiMayChange
public final class ProjectionAdmin {
  private final ActorSystem<?> system;

  private final ProjectionMonitor monitor;

  private final Executor callbacks;
  private final ProjectionReader reader;

  ProjectionAdmin(ActorSystem<?> system) {
    this.system = system;
    var client = Node.get(system).client(); // Starts the store, which the monitor needs.
    this.monitor = ClusterMonitor.get(system).projections().orElseThrow();
    this.reader = new ProjectionReader(system, client, monitor);
    this.callbacks = RaftDispatchers.clients(system);
  }

  /**
   * The status of all projections. The call needs no quorum, and does not fail: the result names
   * the groups and nodes that have not answered within 2 s.
   */
  public CompletionStage<ProjectionStatus.Listing> list() {
    return forCaller(monitor.list(/* showsData= */ true));
  }

  /** The status of one projection, with all changes that were complete before this call. */
  public CompletionStage<ProjectionStatus> status(String name) {
    return forCaller(reader.existing(name).thenCompose(monitor::status));
  }

  /**
   * Pauses all instances, also those that start later. Afterwards no handler changes the view. A
   * handler without a view may run until its instance notices the pause.
   */
  public CompletionStage<Done> pause(String name) {
    return setPaused(name, Optional.empty(), true);
  }

  /**
   * Pauses the instance with this key of its {@code ProjectionId}, until it is resumed or rebuilt.
   */
  public CompletionStage<Done> pause(String name, String instance) {
    return setPaused(name, Optional.of(instance), true);
  }

  /**
   * Lets all instances continue from their offsets, also those that have used up their restarts.
   */
  public CompletionStage<Done> resume(String name) {
    return setPaused(name, Optional.empty(), false);
  }

  /** Resumes the instance with this key of its {@code ProjectionId}. */
  public CompletionStage<Done> resume(String name, String instance) {
    return setPaused(name, Optional.of(instance), false);
  }

  private CompletionStage<Done> setPaused(String name, Optional<String> key, boolean isPaused) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(
                state -> {
                  key.ifPresent(it -> requireInstance(state, it));
                  return reader.stored(name).setPaused(key, isPaused);
                }));
  }

  /**
   * Lets the instances process all events again. A paused projection stays paused.
   *
   * <p>A view gets new rows beside the old ones, which stay current meanwhile. Its readers switch
   * when the new rows have caught up, and {@link ProjectionStatus#rebuild} is empty from then on.
   * If its source is not this store, the old rows stand still, and the readers switch at {@link
   * #finishRebuild}. A move from tags to slices also ends with that call. A rebuild that is in
   * progress begins again.
   *
   * <p>A projection without a view loses its offsets at once, and its handler repeats its effects.
   *
   * <p>The new rows of a view have nothing of the entities that were {@linkplain
   * StoredEntities#delete deleted} or erased before, and that needs no force.
   *
   * @param force whether to accept that the source may no longer have all events
   * @return completes when the rebuild has begun. Unless forced, it fails with an {@link
   *     IllegalStateException} if events of the source were deleted, or if a view has a source
   *     other than this store
   */
  public CompletionStage<Done> rebuild(String name, boolean force) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(
                state -> checkSource(state, force).thenCompose(done -> beginRebuild(state))));
  }

  private CompletionStage<Done> beginRebuild(ProjectionState state) {
    if (state.view().isEmpty()) {
      return clear(state, false);
    }
    var step = RebuildRules.canRunBesideRebuild(state) ? Step.BEGIN : Step.FREEZE;
    var buildNumber = state.header().nextBuildNumber();
    return changeRebuild(state.name(), buildNumber, step)
        .thenApply(
            header -> {
              if (header.rebuild().buildNumber() < buildNumber) {
                throw new IllegalStateException(
                    "Projection " + state.name() + " has changed during this call. Try again.");
              }
              return Done.done();
            });
  }

  /**
   * Ends the rebuild of a view, and deletes its new rows. The readers keep the old ones.
   *
   * @return fails with an {@link IllegalStateException} if no rebuild is in progress, also if the
   *     readers have switched during this call
   */
  public CompletionStage<Done> cancelRebuild(String name) {
    return forCaller(
        rebuildNumber(name)
            .thenCompose(
                buildNumber ->
                    changeRebuild(name, buildNumber, Step.CANCEL)
                        .thenApply(header -> ended(name, header.buildNumber() != buildNumber))));
  }

  /**
   * Switches the readers of a view to its rebuild now, and deletes the old rows. <b>It does not
   * check that the rebuild has caught up,</b> so readers may see less than before. Use it if {@link
   * ProjectionStatus.Rebuild#waitsFor} names an operator, or something that will not come.
   *
   * @return fails with an {@link IllegalStateException} if no rebuild is in progress, or if the
   *     rebuild reads only some of the tags or entity types of the old rows
   */
  public CompletionStage<Done> finishRebuild(String name) {
    return finishRebuild(name, /* force= */ false);
  }

  /**
   * Like {@link #finishRebuild(String)}.
   *
   * @param force whether the view gives up the tags and entity types that its rebuild does not read
   */
  public CompletionStage<Done> finishRebuild(String name, boolean force) {
    return forCaller(
        reader
            .existing(name)
            .thenApply(state -> buildToFinish(state, force))
            .thenCompose(
                buildNumber ->
                    changeRebuild(name, buildNumber, Step.FINISH)
                        .thenApply(header -> ended(name, header.buildNumber() == buildNumber))));
  }

  /** A rebuild without any instance passes, because it keeps the former sources. */
  private static long buildToFinish(ProjectionState served, boolean force) {
    var rebuild = served.rebuilding().orElseThrow(() -> noRebuild(served.name()));
    var read = SourcePositions.sourcesOf(rebuild);
    var leftOut = SourcePositions.leftOut(SourcePositions.sourcesOf(served), read);
    if (!force && !read.isEmpty() && !leftOut.isEmpty()) {
      throw new IllegalStateException(
          "The rebuild of "
              + served.name()
              + " is not finished, because none of its instances reads "
              + PrintableText.line(leftOut.stream().map(Feed::name).toList().toString())
              + ". Start them. If the application no longer reads these, force it (--force).");
    }
    return rebuild.header().buildNumber();
  }

  private CompletionStage<Long> rebuildNumber(String name) {
    return reader
        .existing(name)
        .thenApply(
            state -> state.header().ofRebuild().orElseThrow(() -> noRebuild(name)).buildNumber());
  }

  private CompletionStage<Header> changeRebuild(String name, long buildNumber, Step step) {
    return reader.stored(name).write(new ChangeRebuild(name, buildNumber, step));
  }

  private static Done ended(String name, boolean isAsOrdered) {
    if (!isAsOrdered) {
      throw noRebuild(name);
    }
    return Done.done();
  }

  private static IllegalStateException noRebuild(String name) {
    return new IllegalStateException(
        "No rebuild of " + name + " is in progress. It may have been finished or cancelled.");
  }

  /**
   * Lets a release with a lower {@link io.pekkoraft.projection.View#withVersion version} of the
   * view overwrite the rows of a higher one, which drops the fields that it does not know. Call it
   * when no node runs the newer release any more. The protection returns when a higher version
   * starts again.
   */
  public CompletionStage<Done> rollBack(String name) {
    return forCaller(
        reader
            .withView(name)
            .thenCompose(
                state -> {
                  var views = state.live().stream().flatMap(it -> it.view().stream());
                  var newest = views.mapToInt(it -> it.newest().version()).max().orElse(0);
                  return reader.stored(name).write(new RollBack(name, newest));
                }));
  }

  /** Refuses a rebuild that would lack events, or lets its generation accept the gap. */
  private CompletionStage<Done> checkSource(ProjectionState state, boolean force) {
    var hasOtherSource = RebuildRules.hasForeignSource(state);
    if (!force && hasOtherSource && state.view().isPresent()) {
      throw rebuildRefused(state, "its source is not this store, and may have deleted events");
    }
    var gaps = new GapDetector(reader.stored(state.name()), state.header().nextBuildNumber());
    var removedTo =
        SourceStarts.isFromScratch(
                ProjectionState.Origin.REBUILT,
                state.view().isPresent(),
                /* hasInitialOffset= */ false)
            ? SourceStarts.PENDING
            : SourceStarts.BEGINNING;
    var needed =
        SourcePositions.of(state).stream()
            .map(it -> new NeededEvents(it.feed(), 0, 0, removedTo))
            .toList();
    return gaps.anySwept(needed)
        .thenCompose(
            hasGap -> {
              if (hasGap && !force) {
                throw rebuildRefused(state, "events of its source were deleted");
              }
              if (hasGap) {
                return gaps.accept();
              }
              // The store may not know all sources: an instance may have been rejected, may be
              // starting, or may add an entity type.
              return force ? gaps.consent() : completedStage(Done.done());
            });
  }

  private static IllegalStateException rebuildRefused(ProjectionState state, String reason) {
    return new IllegalStateException(
        "Projection "
            + state.name()
            + " is not rebuilt: "
            + reason
            + ". The result would lack them. To accept that, force the rebuild (--force).");
  }

  /**
   * Removes a projection with its rows and offsets, permanently. Its paused instances end. If the
   * application starts it again, it begins like a new one.
   *
   * @return fails with an {@link IllegalStateException} unless each instance is paused or stopped
   */
  public CompletionStage<Done> drop(String name) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(
                state ->
                    monitor
                        .status(state)
                        .thenAccept(ProjectionAdmin::requireIdle)
                        .thenCompose(done -> clear(state, true)))
            .thenCompose(done -> reader.stored(name).state(Optional.empty()))
            // A rebuild that has come first has ended the generation in its place.
            .thenCompose(
                after ->
                    after.header().origin() == ProjectionState.Origin.REBUILT
                        ? drop(name)
                        : completedStage(Done.done())));
  }

  /**
   * Retires an instance that the application no longer starts, for example because its tag is no
   * longer used. Deletions and rebuilds then no longer wait for the instance, and the status no
   * longer lists it. If it starts again, it continues from its offset.
   *
   * <p>A view keeps the rows that the instance has written, until a rebuild. The view is
   * {@linkplain ProjectionStatus#isIncomplete incomplete} as soon as the instance's source has an
   * event that the instance has not processed.
   *
   * @param instance the key of its {@code ProjectionId}
   * @param force whether to accept that the source already has such events
   * @return fails with an {@link IllegalStateException} if the instance may run, if a running
   *     instance reads other slices of its entity type, if the projection has no other source,
   *     during a rebuild, or if the instance has unprocessed events and the call is not forced
   */
  public CompletionStage<Done> retire(String name, String instance, boolean force) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(
                state -> {
                  requireInstance(state, instance);
                  var retirement = new InstanceRetirement(reader.stored(name), state, instance);
                  return monitor
                      .status(state)
                      .thenCompose(status -> retirement.retire(status, force));
                }));
  }

  private static void requireIdle(ProjectionStatus status) {
    var idle = Set.of(State.PAUSED, State.STOPPED);
    status.rebuild().ifPresent(rebuild -> requireIdle(rebuild.progress()));
    if (!idle.contains(status.state())
        || !status.instances().stream().allMatch(it -> idle.contains(it.state()))) {
      throw new IllegalStateException(
          "Projection "
              + status.name()
              + " is not dropped, because it runs or may run. Remove it from the application, or"
              + " pause it first.");
    }
  }

  private CompletionStage<Done> clear(ProjectionState state, boolean drops) {
    return reader
        .stored(state.name())
        .write(new Clear(state.name(), state.header().buildNumber(), drops));
  }

  /**
   * Skips the event on which an instance fails: its handler throws, its rows can't be stored, or it
   * can't be deserialized. The instance tries it once more, and skips it only if it fails again. So
   * no other event is ever skipped, and the call may be repeated.
   *
   * @param instance the key of its {@code ProjectionId}
   * @param offset of the event, from the instance's {@link ProjectionStatus.Failure}
   * @return completes when the skip is stored. It fails with an {@link IllegalStateException} if
   *     the instance does not fail on this event, for example because it is paused
   */
  public CompletionStage<Done> skip(String name, String instance, String offset) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(
                state -> {
                  requireInstance(state, instance);
                  return reader.skipsOf(name).skip(state, instance, offset);
                }));
  }

  /**
   * Lets a paused instance continue after an offset. It misses or repeats all events between its
   * offset and that one. The move is put on the list of {@code ctl skipped}.
   *
   * @param offset the number of a {@code Sequence} of this store; 0 for the beginning
   * @param force whether to accept that a view is incomplete until it is rebuilt
   * @return fails with an {@link IllegalStateException} if the instance is not paused, if its
   *     source is not this store, or if it fills a view and the call is not forced. It fails with
   *     an {@link IllegalArgumentException} if the offset is negative, beyond the end of the store,
   *     or so little ahead that it passes no event
   */
  public CompletionStage<Done> setOffset(String name, String instance, long offset, boolean force) {
    return forCaller(moveOf(name, instance, force).thenCompose(move -> move.toOffset(offset)));
  }

  /**
   * Like {@link #setOffset(String, String, long, boolean)}, but the instance continues with its
   * first event at or after a time, which must not be in the future.
   */
  public CompletionStage<Done> setOffset(
      String name, String instance, Instant time, boolean force) {
    return forCaller(moveOf(name, instance, force).thenCompose(move -> move.toTime(time)));
  }

  private CompletionStage<OffsetMove> moveOf(String name, String instance, boolean force) {
    return reader
        .existing(name)
        .thenApply(
            state -> {
              requireInstance(state, instance);
              var move = new OffsetMove(system, reader.stored(name), state, instance);
              move.requireAllowed(force);
              return move;
            });
  }

  private static void requireInstance(ProjectionState state, String key) {
    if (state.live().stream().allMatch(it -> it.instance(key).isEmpty())) {
      throw ProjectionReader.notFound("Projection " + state.name() + " has no instance " + key);
    }
  }

  /** Like {@link #deleteRow(String, String, List)}, for the unnamed table. */
  public CompletionStage<Boolean> deleteRow(String name, String key) {
    return deleteRow(name, RowKeys.UNNAMED, List.of(key));
  }

  /**
   * Deletes a row, also from a rebuild in progress. It and its index entries leave the disks within
   * {@code pekko-raft.event-store.erase-within}. No offset changes, so a later event or a rebuild
   * may create the row again.
   *
   * @param key all its parts. A number or an instant is written as in {@code 42} or {@code
   *     2027-01-31T12:00:00Z}
   * @return whether the row existed. Fails with {@link Overloaded} if it keeps changing
   */
  public CompletionStage<Boolean> deleteRow(String name, String table, List<String> key) {
    return forCaller(reader.tableOf(name, table).thenCompose(it -> it.delete(key)));
  }

  private <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    return stage.whenCompleteAsync((result, failure) -> {}, callbacks);
  }
}
