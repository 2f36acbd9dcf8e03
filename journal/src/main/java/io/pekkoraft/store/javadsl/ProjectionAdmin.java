package io.pekkoraft.store.javadsl;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.JournalNode;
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
 * Shows the status of the projections that keep their offsets in the event store, and pauses,
 * rebuilds and repairs these projections and their views (read models). This class works on any
 * node, even if neither the application's projection classes nor Pekko Projection are on the node's
 * class path.
 *
 * <pre>{@code
 * var projections = RaftStore.get(system).projections();
 * projections.status("balances").thenAccept(status -> log.info("{}", status.state()));
 * projections.pause("old-report").thenCompose(done -> projections.drop("old-report"));
 * }</pre>
 *
 * <p>A projection is identified by the name in its {@code ProjectionId}. It consists of
 * <em>instances</em>, such as one for each tag or range of slices, which are identified by the key
 * in their {@code ProjectionId}. Running instances notice a pause or a rebuild within about one
 * second. A <em>rebuild</em> makes a projection process all events again; see {@link #rebuild}.
 *
 * <p>This class is thread-safe, and callbacks on the returned stages may block. A stage fails with
 * a {@link NoSuchElementException} if the projection, instance, view or table does not exist, and
 * with a {@link io.pekkoraft.RaftException} if a Raft group of the event store does not answer
 * within {@code pekko-raft.client.timeout}.
 */
@ApiMayChange
public final class ProjectionAdmin {
  private final ActorSystem<?> system;

  private final ProjectionMonitor monitor;

  private final Executor callbacks;
  private final ProjectionReader reader;

  ProjectionAdmin(ActorSystem<?> system) {
    this.system = system;
    var client = JournalNode.get(system).client();
    this.monitor = JournalNode.get(system).maintenance().projections();
    this.reader = new ProjectionReader(system, client, monitor);
    this.callbacks = RaftDispatchers.clients(system);
  }

  /**
   * Returns the status of all projections. The call needs no quorum, and does not fail. Instead,
   * the result lists the Raft groups and nodes that did not answer within 2 seconds.
   */
  public CompletionStage<ProjectionStatus.Listing> list() {
    return forCaller(monitor.list(/* showsData= */ true));
  }

  /**
   * Returns the status of one projection. The status reflects all changes that completed before
   * this call.
   */
  public CompletionStage<ProjectionStatus> status(String name) {
    return forCaller(reader.existing(name).thenCompose(monitor::status));
  }

  /**
   * Pauses all instances of a projection, including instances that start later. When the result has
   * completed, no handler changes the projection's view any more. The handler of a projection
   * without a view may continue to run until its instance notices the pause.
   */
  public CompletionStage<Done> pause(String name) {
    return setPaused(name, Optional.empty(), true);
  }

  /**
   * Pauses one instance of a projection, until the instance is resumed or the projection is
   * rebuilt.
   *
   * @param instance the key of the instance's {@code ProjectionId}
   */
  public CompletionStage<Done> pause(String name, String instance) {
    return setPaused(name, Optional.of(instance), true);
  }

  /**
   * Resumes all instances of a projection from their stored offsets. This includes instances that
   * have stopped because they reached their maximum number of restarts.
   */
  public CompletionStage<Done> resume(String name) {
    return setPaused(name, Optional.empty(), false);
  }

  /**
   * Resumes one instance of a projection.
   *
   * @param instance the key of the instance's {@code ProjectionId}
   */
  public CompletionStage<Done> resume(String name, String instance) {
    return setPaused(name, Optional.of(instance), false);
  }

  private CompletionStage<Done> setPaused(String name, Optional<String> key, boolean isPaused) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(state -> {
              key.ifPresent(it -> requireInstance(state, it));
              return reader.stored(name).setPaused(key, isPaused);
            }));
  }

  /**
   * Starts a rebuild, in which the instances of a projection process all events again. A paused
   * projection stays paused. If a rebuild is already in progress, it starts over.
   *
   * <p>For a projection with a view, the rebuild fills a new set of rows, while readers continue to
   * use the old rows. The old rows are normally kept up to date, unless their source is external,
   * such as Kafka. When the new rows have caught up, readers normally switch to them, and {@link
   * ProjectionStatus#rebuild} becomes empty.
   *
   * <p>The rebuild of a view ignores entities that were {@linkplain StoredEntities#delete deleted}
   * or {@linkplain StoredEntities#erase erased} as a whole before the rebuild. The new rows contain
   * no data of these entities, and the events that such a deletion removed do not require {@code
   * force}.
   *
   * <p>In the following cases, readers switch only when you call {@link #finishRebuild}:
   *
   * <ul>
   *   <li>The source of the old or the new rows is external.
   *   <li>The source changes from tags to slices.
   *   <li>The rebuild has missed events whose loss nobody has accepted.
   * </ul>
   *
   * For a projection without a view, the offsets are discarded immediately, and the handler repeats
   * all its side effects.
   *
   * @param force true to rebuild even though the source may no longer have all events
   * @return a stage that completes when the rebuild has started. Unless {@code force} is true, it
   *     fails with an {@link IllegalStateException} if this method finds that events which the
   *     rebuild needs were deleted, or that the projection has a view and its source is not this
   *     event store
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
        .thenApply(header -> {
          if (header.rebuild().buildNumber() < buildNumber) {
            throw new IllegalStateException(
                "Projection " + state.name() + " has changed during this call. Try again.");
          }
          return Done.done();
        });
  }

  /**
   * Cancels the rebuild of a view, and deletes the new rows that the rebuild has written. Readers
   * continue to use the old rows.
   *
   * @return a stage that fails with an {@link IllegalStateException} if no rebuild is in progress,
   *     including the case that readers have switched to the new rows during this call
   */
  public CompletionStage<Done> cancelRebuild(String name) {
    return forCaller(
        rebuildNumber(name)
            .thenCompose(buildNumber ->
                changeRebuild(name, buildNumber, Step.CANCEL)
                    .thenApply(header -> ended(name, header.buildNumber() != buildNumber))));
  }

  /**
   * Switches the readers of a view to the rows of its rebuild immediately, and deletes the old
   * rows. <b>This method does not check that the rebuild has caught up,</b> so readers may see less
   * data than before. Use it if {@link ProjectionStatus.Rebuild#waitsFor} reports that the rebuild
   * is waiting for an operator, or for something that will never happen.
   *
   * @return a stage that fails with an {@link IllegalStateException} if no rebuild is in progress,
   *     if the rebuild has missed events, or if it reads only some of the tags or entity types from
   *     which the old rows were filled
   */
  public CompletionStage<Done> finishRebuild(String name) {
    return finishRebuild(name, /* force= */ false);
  }

  /**
   * Switches the readers of a view to the rows of its rebuild, as described for {@link
   * #finishRebuild(String)}.
   *
   * @param force true to switch even if the rebuild has missed events, which {@linkplain #acceptGap
   *     accepts} them, or if it reads only some of the tags and entity types from which the old
   *     rows were filled. The view then loses the data from the tags and entity types that the
   *     rebuild does not read
   */
  public CompletionStage<Done> finishRebuild(String name, boolean force) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(state -> {
              var buildNumber = buildToFinish(state, force);
              return settleGap(state.rebuilding().orElseThrow(), force)
                  .thenApply(done -> buildNumber);
            })
            .thenCompose(buildNumber ->
                changeRebuild(name, buildNumber, Step.FINISH)
                    .thenApply(header -> ended(name, header.buildNumber() == buildNumber))));
  }

  /**
   * Checks that the rebuild may be finished, and returns the number of the build (the set of
   * offsets and rows) that it is filling. Unless {@code force} is true, the check fails if the
   * rebuild reads only some of the tags and entity types of the served build, which readers
   * currently use. A rebuild in which no instance has started yet passes this check.
   */
  private static long buildToFinish(ProjectionState served, boolean force) {
    var rebuild = served.rebuilding().orElseThrow(() -> noRebuild(served.name()));
    var read = SourcePositions.sourcesOf(rebuild);
    var leftOut = SourcePositions.leftOut(SourcePositions.sourcesOf(served), read);
    if (!force && !read.isEmpty() && !leftOut.isEmpty()) {
      throw new IllegalStateException(
          "The rebuild of "
              + served.name()
              + " cannot be finished, because none of its instances reads "
              + PrintableText.line(leftOut.stream().map(Feed::name).toList().toString())
              + ". Start the instances that read these tags or entity types. If the application no"
              + " longer reads them, force the rebuild to finish (--force).");
    }
    return rebuild.header().buildNumber();
  }

  /** Keeps the readers from switching to rows that they would not be allowed to read. */
  private CompletionStage<Done> settleGap(ProjectionState rebuild, boolean force) {
    if (force) {
      return gapsOf(rebuild).acceptMissed();
    }
    return gapsOf(rebuild)
        .hasMissed(rebuild)
        .thenApply(hasMissed -> {
          if (hasMissed) {
            throw new IllegalStateException(
                "The rebuild of "
                    + rebuild.name()
                    + " cannot be finished, because it has missed events. Cancel it, or accept"
                    + " its incomplete rows by forcing it to finish (--force).");
          }
          return Done.done();
        });
  }

  /**
   * Accepts that a projection has {@linkplain ProjectionStatus.Gap#MISSED missed} events, so that
   * its view can be read again with the rows that it has. The projection stays {@linkplain
   * ProjectionStatus#isIncomplete incomplete} until it is rebuilt. The acceptance does not cover
   * events that are written later, nor skipped events. If no event was missed, nothing changes.
   */
  public CompletionStage<Done> acceptGap(String name) {
    return forCaller(reader.existing(name).thenCompose(state -> gapsOf(state).acceptMissed()));
  }

  private GapDetector gapsOf(ProjectionState build) {
    return new GapDetector(reader.stored(build.name()), build.header().buildNumber());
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
   * Allows a release of the application with a lower {@linkplain
   * io.pekkoraft.projection.View#withVersion view version} to overwrite rows that a higher version
   * has written. Normally such rows are protected: an instance with a lower version fails when it
   * reads or changes them.
   *
   * <p>Each overwritten row loses the fields that the older release does not declare. Call this
   * method after rolling back a deployment, when no node runs the newer release any more. Rows are
   * protected again as soon as an instance with a higher version starts.
   */
  public CompletionStage<Done> rollBack(String name) {
    return forCaller(
        reader
            .withView(name)
            .thenCompose(state -> {
              var views = state.live().stream().flatMap(it -> it.view().stream());
              var newest = views.mapToInt(it -> it.newest().version()).max().orElse(0);
              return reader.stored(name).write(new RollBack(name, newest));
            }));
  }

  /**
   * Rejects the rebuild if a check of the projection's source shows that the rebuild may miss
   * events, unless {@code force} is true. If the rebuild is forced, this method records that the
   * rebuild may run without the events that have been deleted so far.
   */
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
        .thenCompose(hasGap -> {
          if (hasGap && !force) {
            throw rebuildRefused(state, "events of its source were deleted");
          }
          if (hasGap) {
            return gaps.accept();
          }
          // No deleted events that the rebuild needs were found, but the check covers only the
          // tags and entity types that the store knows so far. The store may not know what an
          // instance reads until the instance has started, and a later start may add an entity
          // type. For a forced rebuild, record the caller's consent, so that an instance with
          // such a new tag or type may start without the events that have been deleted so far.
          return force ? gaps.consent() : completedStage(Done.done());
        });
  }

  private static IllegalStateException rebuildRefused(ProjectionState state, String reason) {
    return new IllegalStateException(
        "Projection "
            + state.name()
            + " was not rebuilt: "
            + reason
            + ". Deleted events would be missing from the rebuilt projection. To accept that, force"
            + " the rebuild (--force).");
  }

  /**
   * Permanently removes a projection with its offsets and the rows of its view. Its paused
   * instances stop. If the application starts the projection again, it starts as a new projection.
   *
   * @return a stage that fails with an {@link IllegalStateException} unless every instance is
   *     paused or stopped
   */
  public CompletionStage<Done> drop(String name) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(state ->
                monitor
                    .status(state)
                    .thenAccept(ProjectionAdmin::requireIdle)
                    .thenCompose(done -> clear(state, true)))
            .thenCompose(done -> reader.stored(name).state(Optional.empty()))
            // The Clear request that clear() has sent names the build (the set of offsets and rows)
            // that readers were using. If a concurrent rebuild replaced that build first, the
            // request had no effect, so drop the projection again.
            .thenCompose(after ->
                after.header().origin() == ProjectionState.Origin.REBUILT
                    ? drop(name)
                    : completedStage(Done.done())));
  }

  /**
   * Retires an instance that the application no longer starts, for example because its tag is no
   * longer used. The event store normally retains deleted events for an instance that has not
   * processed them. It stops doing so for a retired instance, rebuilds no longer wait for the
   * instance, and the status no longer lists it. If the instance starts again, it continues from
   * its offset.
   *
   * <p>A view keeps the rows that the instance has written, until the view is rebuilt. The view
   * becomes {@linkplain ProjectionStatus#isIncomplete incomplete} as soon as the instance's source
   * in this event store has an event that the instance has not processed.
   *
   * <p>Unless the instance is already retired, the result fails with an {@link
   * IllegalStateException} in these cases:
   *
   * <ul>
   *   <li>The instance is running, or its state is unknown.
   *   <li>A running instance reads other slices of the same entity type, so that type is still in
   *       use. Instead, start an instance that takes over this instance's slices.
   *   <li>The projection has no source other than those of this instance. To remove the whole
   *       projection, use {@link #drop} instead.
   *   <li>A rebuild is in progress.
   *   <li>The instance has unprocessed events in this event store, and {@code force} is false.
   * </ul>
   *
   * @param instance the key of the instance's {@code ProjectionId}
   * @param force true to retire the instance even if its source already has events that it has not
   *     processed
   * @return a stage that completes when the instance is retired
   */
  public CompletionStage<Done> retire(String name, String instance, boolean force) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(state -> {
              requireInstance(state, instance);
              var retirement = new InstanceRetirement(reader.stored(name), state, instance);
              return monitor.status(state).thenCompose(status -> retirement.retire(status, force));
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
              + " was not dropped, because it is running or may be running. Remove it from the"
              + " application, or pause it first.");
    }
  }

  private CompletionStage<Done> clear(ProjectionState state, boolean drops) {
    return reader
        .stored(state.name())
        .write(new Clear(state.name(), state.header().buildNumber(), drops));
  }

  /**
   * Skips the event on which an instance keeps failing, whether because the handler throws an
   * exception, the resulting rows cannot be stored, or the event cannot be deserialized. The
   * instance tries the event once more, and skips it only if it fails again. This call normally
   * skips no other event, and it is safe to repeat.
   *
   * @param instance the key of the instance's {@code ProjectionId}
   * @param offset the offset of the event, as reported in the instance's {@link
   *     ProjectionStatus.Failure}
   * @return a stage that completes when the instance has skipped the event. It also completes if
   *     the event is already in the list of skipped events, which the command {@code pekko-raft ctl
   *     skipped} shows. Otherwise it fails with an {@link IllegalStateException} if, for example,
   *     the instance is paused, is not failing on this event, or does not skip the event within
   *     {@code pekko-raft.client.timeout}
   */
  public CompletionStage<Done> skip(String name, String instance, String offset) {
    return forCaller(
        reader
            .existing(name)
            .thenCompose(state -> {
              requireInstance(state, instance);
              return reader.skipsOf(name).skip(state, instance, offset);
            }));
  }

  /**
   * Sets the offset of a paused instance, so that the instance continues after that offset when it
   * is resumed. The instance misses or repeats all events between its old offset and the new
   * offset. The change is normally recorded in the list that the command {@code pekko-raft ctl
   * skipped} shows.
   *
   * <p>Offsets are normally not consecutive, so adding 1 to an offset rarely skips an event. To
   * catch that mistake, this method normally rejects an offset that lies between the instance's
   * current offset and the offset of its next event. To skip an event on which the instance fails,
   * use {@link #skip}.
   *
   * @param instance the key of the instance's {@code ProjectionId}
   * @param offset the value of a {@code Sequence} offset of this event store, or 0 for the
   *     beginning
   * @param force true to accept that the projection's view is incomplete until it is rebuilt. It
   *     must be true if the projection has a view
   * @return a stage that fails with an {@link IllegalStateException} if the instance is not paused,
   *     if its source is not this event store, or if it fills a view and {@code force} is false.
   *     The stage fails with an {@link IllegalArgumentException} if the offset is negative, is
   *     beyond the end of the store, or is rejected as described above
   */
  public CompletionStage<Done> setOffset(String name, String instance, long offset, boolean force) {
    return forCaller(moveOf(name, instance, force).thenCompose(move -> move.toOffset(offset)));
  }

  /**
   * Sets the offset of a paused instance like {@link #setOffset(String, String, long, boolean)},
   * but so that the instance continues with its first event at or after {@code time}. The time must
   * not be in the future.
   */
  public CompletionStage<Done> setOffset(
      String name, String instance, Instant time, boolean force) {
    return forCaller(moveOf(name, instance, force).thenCompose(move -> move.toTime(time)));
  }

  private CompletionStage<OffsetMove> moveOf(String name, String instance, boolean force) {
    return reader
        .existing(name)
        .thenApply(state -> {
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

  /**
   * Deletes the row with the given key from the unnamed table of a view, which is the table that
   * {@link io.pekkoraft.projection.View#of(String, Class)} declares. See {@link #deleteRow(String,
   * String, List)}.
   */
  public CompletionStage<Boolean> deleteRow(String name, String key) {
    return deleteRow(name, RowKeys.UNNAMED, List.of(key));
  }

  /**
   * Deletes a row from a view, and normally also from the new rows of a rebuild that is in
   * progress. The row and its index entries are removed from the disks within {@code
   * pekko-raft.event-store.erase-within}. The projection's offsets do not change, so a later event
   * or a rebuild may create the row again.
   *
   * @param key all parts of the row's key, as strings. Write a number in the form {@code 42}, and
   *     an instant in the form {@code 2027-01-31T12:00:00Z}
   * @return a stage that completes with true if the row existed. It fails with {@link Overloaded}
   *     if the row keeps changing concurrently
   */
  public CompletionStage<Boolean> deleteRow(String name, String table, List<String> key) {
    return forCaller(reader.tableOf(name, table).thenCompose(it -> it.delete(key)));
  }

  private <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    return stage.whenCompleteAsync((result, failure) -> {}, callbacks);
  }
}
