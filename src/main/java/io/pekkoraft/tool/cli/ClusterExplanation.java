package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.admin.ClusterStatus;
import io.pekkoraft.admin.ClusterStatus.Group;
import io.pekkoraft.admin.ClusterStatus.GroupState;
import io.pekkoraft.admin.ClusterStatus.Replica;
import io.pekkoraft.internal.admin.api.GroupApi.GroupExplanation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The output of {@code ctl explain} for all groups. Only the summary reports a node that is down or
 * full, and a problem that a peer has in several groups is printed once.
 */
final class ClusterExplanation {
  /** Measured values, in which one problem differs from group to group. */
  private static final Pattern MEASURED = Pattern.compile("\\d+ (ms|entries)");

  private final ClusterStatus cluster;
  private final List<String> downOrFull;
  private final List<GroupExplanation> explanations = new ArrayList<>();
  private final Map<String, Problem> problems = new LinkedHashMap<>();
  private final List<Group> stuck = new ArrayList<>();

  /**
   * @param text as the first of the groups reports it
   */
  private record Problem(String text, List<String> groups) {}

  private record Report(String summary, List<GroupExplanation> groups, boolean progressing) {}

  ClusterExplanation(ClusterStatus cluster) {
    this.cluster = cluster;
    this.downOrFull = ClusterCommands.downOrFullNodes(cluster);
  }

  /** Returns the exit code. */
  int print(CtlCommand ctl, Endpoints endpoints) {
    for (var group : cluster.groups()) {
      var path = CtlCommand.inGroup("/raft/explain", group.name());
      add(group, endpoints.get(path, GroupExplanation.class).value());
    }
    ctl.show(new Report(cluster.summary(), explanations, stuck.isEmpty()), () -> printText(ctl));
    var isSound =
        cluster.nodes().stream()
            .flatMap(node -> node.disk().stream())
            .allMatch(disk -> disk.damage().isEmpty());
    var isSplit = cluster.condition() == ClusterStatus.Condition.SPLIT;
    return stuck.isEmpty() && isSound && !isSplit ? ExitCode.OK : ExitCode.FAILED;
  }

  private void printText(CtlCommand ctl) {
    ctl.println(cluster.summary());
    problems
        .values()
        .forEach(it -> ctl.println(ClusterCommands.named(it.groups()) + ": " + it.text()));
    ctl.println(
        stuck.isEmpty()
            ? "All " + explanations.size() + " groups make progress."
            : "No progress in "
                + ClusterCommands.named(stuck.stream().map(Group::name).toList())
                + ".");
    if (stuck.stream().anyMatch(group -> group.placed() && !group.refusesWrites())) {
      ctl.println(RecoverCommand.ADVICE);
    }
  }

  private void add(Group group, GroupExplanation explanation) {
    explanations.add(explanation);
    // A quiescent leader notices neither the loss of its quorum nor full disks.
    if (!explanation.progressing()
        || group.state() == GroupState.UNAVAILABLE
        || group.refusesWrites()) {
      stuck.add(group);
    }
    for (var peer : explanation.peers().entrySet()) {
      var node = nodeOf(group, peer.getKey().value());
      var isDown = cluster.downNodes().stream().anyMatch(it -> node.equals(Optional.of(it.name())));
      if (!isDown
          && peer.getValue().diagnostics().stream().anyMatch(it -> addsToSummary(group, it))) {
        var text = node.map(name -> "on " + name + ", ").orElse("") + peer.getValue().description();
        problems
            .computeIfAbsent(
                MEASURED.matcher(text).replaceAll(""), key -> new Problem(text, new ArrayList<>()))
            .groups()
            .add(group.name());
      }
    }
  }

  private boolean addsToSummary(Group group, JsonNode diagnostic) {
    return switch (diagnostic.path("type").asText()) {
      case "Quiescent", "DiskFull" -> false;
      case "FollowerSilent", "FollowerLagging", "SendingSnapshot" ->
          nodeOf(group, diagnostic.path("follower").asText())
              .filter(downOrFull::contains)
              .isEmpty();
      default -> true;
    };
  }

  private static Optional<String> nodeOf(Group group, String peer) {
    return group.replicas().stream()
        .filter(it -> it.peer().equals(peer))
        .map(Replica::node)
        .findFirst();
  }
}
