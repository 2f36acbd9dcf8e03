package io.pekkoraft.internal.projection.admin;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.ProjectionStatus;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Derives the problems of the cluster's status from the status of a projection. Those of failing
 * instances come from {@link InstanceReports} instead, because they must show without the store.
 */
final class ProjectionProblems {
  private ProjectionProblems() {}

  static List<Problem> of(ProjectionStatus status) {
    return Stream.of(missedEvents(status), failedIndexes(status))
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
                "Restore a time before they were removed, or do without them: `pekko-raft ctl"
                    + " rebuild "
                    + name
                    + " --force`."));
  }

  private static Optional<Problem> failedIndexes(ProjectionStatus status) {
    var indexes =
        generationsOf(status)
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
            + " answers no query by "
            + String.join(", ", indexes)
            + ", because the index can't be computed for some rows.";
    return Optional.of(
        Problem.of(Problem.Kind.INDEX_FAILED, text)
            .withAdvice(
                "`pekko-raft ctl projections "
                    + status.name()
                    + "` shows the cause. Deploy a release that corrects or removes the index."));
  }

  private static Stream<ProjectionStatus> generationsOf(ProjectionStatus status) {
    return Stream.concat(Stream.of(status), status.rebuild().stream().map(it -> it.progress()));
  }
}
