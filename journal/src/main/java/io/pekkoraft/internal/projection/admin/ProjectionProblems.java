package io.pekkoraft.internal.projection.admin;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Instance;
import io.pekkoraft.admin.ProjectionStatus.State;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Derives problems for the cluster status from the status of one projection.
 *
 * <p>Deleting an event hides it from its entity at once. The event store physically removes the
 * event in the same write or later. It delays the removal for a projection that has not processed
 * the event yet, but only for a limited time.
 *
 * <p>There are three kinds of problems:
 *
 * <ul>
 *   <li>The projection has missed events, for example because that time ran out, and neither the
 *       application nor an operator has accepted the loss.
 *   <li>A stopped or paused instance delays the physical removal of deleted events. An instance is
 *       the part of a projection that has one {@code ProjectionId}.
 *   <li>The projection keeps a read model in the event store, and a secondary index of that model
 *       could not be computed for some rows.
 * </ul>
 *
 * Problems about failing instances come from {@link InstanceReports} instead, because they must be
 * reported even if the event store is unavailable.
 */
final class ProjectionProblems {
  private ProjectionProblems() {}

  static List<Problem> of(ProjectionStatus status) {
    return Stream.of(missedEvents(status), heldDeletions(status), failedIndexes(status))
        .flatMap(Optional::stream)
        .toList();
  }

  private static Optional<Problem> missedEvents(ProjectionStatus status) {
    if (status.gap() != ProjectionStatus.Gap.MISSED) {
      return Optional.empty();
    }
    var name = status.name();
    return Optional.of(
        Problem.of(Problem.Kind.PROJECTION_INCOMPLETE, "Projection " + name + " has missed events.")
            .withAdvice(
                "Restore the cluster to a time before the events were removed, continue without"
                    + " them with `pekko-raft ctl accept-gap "
                    + name
                    + "`, or start over with `pekko-raft ctl rebuild "
                    + name
                    + "`."));
  }

  /**
   * Returns a problem if the store retains deleted events for the projection while one of its
   * instances is stopped or paused and is not known to have caught up. Deleted events are also
   * retained for running instances, but usually only briefly, so that case is not reported.
   */
  private static Optional<Problem> heldDeletions(ProjectionStatus status) {
    // During a rebuild (in which the projection processes all events again), count a stopped or
    // paused instance even if its lag is 0. The rebuild may be waiting for that instance, and
    // meanwhile the store retains deleted events for the rebuild.
    var idle =
        buildsOf(status)
            .flatMap(it -> it.instances().stream())
            .filter(it -> it.state() == State.STOPPED || it.state() == State.PAUSED)
            .filter(it -> status.rebuild().isPresent() || !it.lagMillis().equals(Optional.of(0L)))
            .toList();
    if (status.heldBack().isEmpty() || idle.isEmpty()) {
      return Optional.empty();
    }
    var name = status.name();
    var keys = idle.stream().map(Instance::key).distinct().toList();
    var isPaused = idle.stream().allMatch(it -> it.state() == State.PAUSED);
    var text =
        "Projection "
            + name
            + " delays deletions and erasures, because "
            + (keys.size() == 1 ? "one instance is" : keys.size() + " instances are")
            + (isPaused ? " paused." : " stopped.");
    var advice =
        isPaused
            ? "Run `pekko-raft ctl resume " + name + "`."
            : "Start the instances that `pekko-raft ctl projections "
                + name
                + "` lists as stopped. If the application no longer has them, remove each instance"
                + " with `ctl retire`, or the whole projection with `ctl drop`.";
    return Optional.of(
        Problem.of(Problem.Kind.PROJECTION_HOLDS_DELETIONS, text).withAdvice(advice));
  }

  private static Optional<Problem> failedIndexes(ProjectionStatus status) {
    var indexes =
        buildsOf(status)
            .flatMap(it -> it.view().stream())
            .flatMap(it -> it.failedIndexes().stream())
            .distinct()
            .toList();
    if (indexes.isEmpty()) {
      return Optional.empty();
    }
    var text =
        "View "
            + status.name()
            + " can't be queried by index "
            + String.join(", ", indexes)
            + ", because the index can't be computed for some rows.";
    return Optional.of(
        Problem.of(Problem.Kind.INDEX_FAILED, text)
            .withAdvice(
                "`pekko-raft ctl projections "
                    + status.name()
                    + "` shows the cause. Deploy a release that corrects or removes the index."));
  }

  private static Stream<ProjectionStatus> buildsOf(ProjectionStatus status) {
    return Stream.concat(Stream.of(status), status.rebuild().stream().map(it -> it.progress()));
  }
}
