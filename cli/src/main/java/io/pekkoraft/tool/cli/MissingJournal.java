package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.ops.adminapi.ClusterApi.ProblemDetails;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Explains why a command of the journal fails on a node without the journal module. Such a node
 * does not know the journal's routes, so it answers only that the path does not exist.
 */
@NullMarked
final class MissingJournal {
  private static final Pattern PATHS =
      Pattern.compile(
          "/raft/(archive|entities|export|projections|placement/(erase|erasure|release-outvoted))\\b");

  /** The fields of {@code /raft/cluster} that show which kinds of groups a node has. */
  record Overview(boolean eventStore, List<Group> groups) {
    record Group(boolean placed) {}

    Optional<String> explanation() {
      if (eventStore) {
        return Optional.empty();
      }
      return Optional.of(
          groups.stream().anyMatch(Group::placed)
              ? IncludedConfigs.NO_JOURNAL
              : "This node runs no event store.");
    }
  }

  private MissingJournal() {}

  /** Returns true if the response says that the node does not know a route of the journal. */
  static boolean mayExplain(String path, Endpoints.Response<?> response) {
    return PATHS.matcher(path).lookingAt()
        && response.problem().equals(Optional.of(ProblemDetails.NO_RESOURCE));
  }
}
