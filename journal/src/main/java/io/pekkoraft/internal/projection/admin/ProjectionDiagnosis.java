package io.pekkoraft.internal.projection.admin;

import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Failure;
import io.pekkoraft.admin.ProjectionStatus.Instance;
import io.pekkoraft.admin.ProjectionStatus.Rebuild;
import io.pekkoraft.admin.ProjectionStatus.State;
import io.pekkoraft.admin.ProjectionStatus.TableSize;
import io.pekkoraft.admin.ProjectionStatus.ViewSize;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.projection.admin.InstanceReports.OnNode;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.RebuildRules;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.view.LocalInstances.Report;
import io.pekkoraft.internal.projection.view.OffsetInspector;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Computes the {@link ProjectionStatus} of a projection for {@link ProjectionMonitor}. It combines
 * the state in the event store (offsets, pauses, and the events that the projection has skipped
 * instead of processing them) with the reports of the nodes about running and failing instances.
 *
 * <p>A <em>view</em> is a set of tables that a projection fills. A <em>rebuild</em> processes all
 * events again. A <em>build</em> consists of the offsets and table rows of a projection since it
 * was created or since a rebuild started. While a view is being rebuilt, the status describes two
 * builds: the served build, which readers use, and the build that the rebuild is filling.
 *
 * @param showsData true if the status may include text that could reveal application data, such as
 *     exception messages and tags
 */
record ProjectionDiagnosis(
    InstanceReports nodes,
    OffsetInspector offsets,
    DeletionDiagnosis deletions,
    boolean showsData) {

  /**
   * Returns the status of a projection, including the progress of its rebuild if there is one.
   *
   * @param stored the stored state of the projection. Empty if the group that stores it has not
   *     responded, or if the projection is not in the store, for example because no instance has
   *     registered yet
   */
  CompletionStage<ProjectionStatus> status(String name, Optional<ProjectionState> stored) {
    var own = nodes.where(report -> report.name().equals(name));
    var next = stored.flatMap(ProjectionState::rebuilding);
    if (next.isEmpty()) {
      var current = stored.map(it -> own.withoutReplacedRuns(it.header().buildNumber()));
      return status(name, stored, current.orElse(own), Optional.empty());
    }
    Predicate<Report> isOfRebuild = it -> it.buildNumber() == next.get().header().buildNumber();
    // The served build may be frozen, which means that it processes no more events. The instances
    // then run only for the rebuild. Count their reports for the served build too, so that the
    // served build is not shown as stopped.
    var header = stored.get().header();
    var served = header.isFrozen() ? own : own.where(isOfRebuild.negate());
    return status(name, next, own.where(isOfRebuild), Optional.empty())
        .thenApply(progress ->
            new Rebuild(
                progress,
                RebuildRules.obstacle(stored.get()),
                header.isFrozen(),
                header.rebuild().thaws()))
        .thenCompose(rebuild -> status(name, stored, served, Optional.of(rebuild)));
  }

  /**
   * Returns the status of one build.
   *
   * @param own the instance reports that count for this build
   */
  private CompletionStage<ProjectionStatus> status(
      String name,
      Optional<ProjectionState> stored,
      InstanceReports own,
      Optional<Rebuild> rebuild) {
    var keys = new TreeSet<>(own.reports().map(Report::key).toList());
    // Unless a node reports them, omit stored instances that no longer run according to the
    // application or an operator (`ctl retire`), or whose slices other instances have taken over.
    // Also omit an instance for which the store has recorded neither the tags or slices that it
    // reads nor an offset that may belong to it. Such an instance may never have processed an
    // event, for example because the store rejected its tags or slices. If the deployment that
    // added the instance is rolled back, the instance would otherwise be shown as stopped forever.
    stored.stream()
        .flatMap(it -> it.instances().stream())
        .filter(it -> !it.isRetired() && !it.isGivenUp())
        .filter(it ->
            !it.sources().isEmpty()
                || offsetsIn(stored)
                    .anyMatch(offset -> offset.isOfPartition() || offset.key().equals(it.key())))
        .forEach(it -> keys.add(it.key()));
    long skipped = stored.map(it -> it.skips().count()).orElse(0L);
    var partitions = new TreeMap<String, String>();
    offsetsIn(stored)
        .filter(StoredOffset::isOfPartition)
        .forEach(it -> partitions.put(it.key(), offsets.text(it.value().get(), showsData)));
    var view = stored.flatMap(ProjectionState::view).map(ProjectionDiagnosis::sizeOf);
    // Compute a fallback state for a build that has no instances, such as the new build of a
    // rebuild before its first instance has started.
    var withoutInstances = own.state(stored.map(it -> it.header().pause().isPaused()));
    var instances =
        keys.stream().map(key -> instance(key, stored, own.where(it -> it.key().equals(key))));
    var uncovered = stored.stream().flatMap(it -> uncovered(it, own.where(any -> false)));
    Predicate<String> isStopped =
        key -> own.where(it -> it.key().equals(key)).state(Optional.of(false)) == State.STOPPED;
    var gap = deletions.gapOf(stored, isStopped).toCompletableFuture();
    var heldBack = deletions.heldBackBy(name).toCompletableFuture();
    return CompletionStages.all(Stream.concat(instances, uncovered).toList())
        .thenCombine(CompletableFuture.allOf(gap, heldBack), (all, done) -> all)
        .thenApply(all -> {
          var rebuilding = rebuild.stream().flatMap(it -> it.progress().instances().stream());
          var state =
              Stream.concat(all.stream(), rebuilding).map(Instance::state).max(State::compareTo);
          return new ProjectionStatus(
              name,
              state.orElse(withoutInstances),
              view,
              all,
              skipped,
              partitions,
              rebuild,
              gap.join(),
              heldBack.join());
        });
  }

  private CompletionStage<Instance> instance(
      String key, Optional<ProjectionState> stored, InstanceReports own) {
    var reported = own.state(stored.map(it -> it.pauseOf(Optional.of(key)).isPaused()));
    var lacksSlices = stored.filter(it -> !it.instanceOrNew(key).missingSlices().isEmpty());
    var state = reported == State.RUNNING && lacksSlices.isPresent() ? State.WAITING : reported;
    var offset =
        offsetsIn(stored)
            .filter(it -> !it.isOfPartition() && it.key().equals(key))
            .findAny()
            .flatMap(StoredOffset::value);
    var text = offset.map(it -> offsets.text(it, showsData));
    var names = own.instances().stream().map(OnNode::node).toList();
    var failures = own.reports().mapToInt(Report::failuresInARow).sum();
    var lastFailure =
        own.reports()
            .flatMap(it -> it.lastFailure().stream())
            .map(it ->
                new Failure(
                    it.at(),
                    Optional.of(it.text()).filter(any -> showsData),
                    it.offset().filter(any -> showsData)))
            .max(Comparator.comparing(Failure::time));
    var pending =
        own.reports()
            .flatMap(it -> it.pendingSince().stream())
            .map(since -> offsets.ageOf(since.toEpochMilli()))
            .max(Long::compare);

    var positions =
        stored.stream()
            .flatMap(it -> SourcePositions.of(it).stream())
            .filter(it -> it.instance().equals(Optional.of(key)))
            .toList();

    // If the projection reads an external source, such as Kafka, the latest offset of that source
    // is unknown. The lag is then the age of the oldest envelope that has been received but not
    // committed, if that age is known.
    var lag = offsets.lag(positions).thenApply(known -> known.or(() -> pending));
    return lag.thenApply(it -> new Instance(key, state, names, text, it, failures, lastFailure));
  }

  /**
   * Returns a pseudo-instance for each part of the projection's source that no instance reads, such
   * as a range of slices. These parts appear in the status because they need the same attention as
   * an instance that has stopped.
   *
   * @param none an empty set of reports. It still lists the nodes that have not responded. If there
   *     are such nodes, a pseudo-instance is shown as unknown instead of stopped
   */
  private Stream<CompletionStage<Instance>> uncovered(
      ProjectionState stored, InstanceReports none) {
    var state = none.state(Optional.of(stored.header().pause().isPaused()));
    return SourcePositions.of(stored).stream()
        .filter(position -> position.instance().isEmpty())
        .map(position -> uncovered(position, nameOf(position.feed(), stored), state));
  }

  /**
   * Returns the name under which the status lists a tag or slice range that no instance reads.
   * Unless {@code showsData} is set, a tag is replaced by a number, because a tag may identify a
   * person.
   */
  private String nameOf(Feed feed, ProjectionState stored) {
    if (feed.isBySlices()) {
      return feed.name() + ":" + feed.minSlice() + "-" + feed.maxSlice();
    }
    return showsData ? feed.name() : "#" + (stored.formerSources().indexOf(feed) + 1);
  }

  private CompletionStage<Instance> uncovered(Position position, String name, State state) {
    var key = "uncovered:" + name;
    var offset = Optional.of(position.processedTo()).filter(it -> it > 0);
    var text = offset.map(Object::toString);
    return offsets
        .lag(List.of(position))
        .thenApply(lag -> new Instance(key, state, List.of(), text, lag, 0, Optional.empty()));
  }

  private static Stream<StoredOffset> offsetsIn(Optional<ProjectionState> stored) {
    return stored.stream()
        .flatMap(it -> it.offsets().stream())
        .filter(it -> it.value().isPresent());
  }

  private static ViewSize sizeOf(ViewState view) {
    var indexes = view.indexes();
    var incomplete = indexes.declared().stream().filter(id -> !view.isComplete(id)).toList();
    var failed = incomplete.stream().filter(indexes::hasFailed).toList();
    var tables =
        view.tables().stream()
            .map(it ->
                new TableSize(it.name(), it.keyType(), it.rows(), it.bytes(), it.lacksEvents()));
    return new ViewSize(view.rows(), view.bytes(), incomplete, failed, tables.toList());
  }
}
