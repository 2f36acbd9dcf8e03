package io.pekkoraft.internal.ops.adminapi;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The status of a cluster, as one node sees it. A node or a peer that this node can't reach counts
 * as down. New versions may add record components.
 *
 * @param self the name of the node that has collected the status
 * @param nodes sorted by name
 * @param groups the event groups, the placement group, and the other groups with a peer on this
 *     node
 * @param moves the replicas that are being moved
 * @param paused whether moving replicas and leaders is paused
 * @param traffic of the nodes that answer, sorted by type
 * @param readers of the nodes that answer, sorted by query; for each node the 100 with the most lag
 * @param lastBackup as returned by {@code Backups.last}
 * @param archive as returned by {@code Backups.archive}
 * @param problems everything that is wrong: the errors of the cluster with causes before their
 *     effects, then the problems of peers, and the warnings. A problem that a peer has in several
 *     groups is listed once, and not at all if a problem of its node explains it
 */
public record ClusterStatus(
    Instant time,
    String self,
    List<Node> nodes,
    List<Group> groups,
    List<PlacementStatus.Move> moves,
    boolean paused,
    List<Traffic> traffic,
    List<ReaderLag> readers,
    Optional<BackupInfo> lastBackup,
    Optional<ArchiveStatus> archive,
    List<Problem> problems) {

  public ClusterStatus {
    nodes = List.copyOf(nodes);
    groups = List.copyOf(groups);
    moves = List.copyOf(moves);
    traffic = List.copyOf(traffic);
    readers = List.copyOf(readers);
    problems = List.copyOf(problems);
  }

  /** Whether the cluster serves all its data, and keeps all copies of it. */
  public enum Condition {
    HEALTHY,
    /**
     * All groups have a leader, but a node or a replica is missing, or a disk is full or damaged.
     */
    DEGRADED,
    /** A group serves no requests, or no group has started. */
    UNAVAILABLE,
    /**
     * The nodes are in more than one Pekko Cluster. This takes precedence over the other
     * conditions.
     */
    SPLIT
  }

  /** Whether a group serves requests, and has all its replicas. */
  public enum GroupState {
    HEALTHY,
    /** The group serves requests, but has fewer healthy replicas than it should have. */
    UNDER_REPLICATED,
    /** The group has no leader with a quorum. A group is in this state during an election. */
    UNAVAILABLE
  }

  /**
   * A node, with or without a data directory.
   *
   * @param name {@code pekko-raft.placement.node-name}; without an event store, the id of the
   *     node's peer
   * @param down whether the node does not answer, although the cluster still counts on it. It does
   *     not count on a node without replicas that has left in order
   * @param replicas the number of its replicas, without that of the placement group
   * @param leaders the number of these replicas that lead their groups
   * @param whyNoReplica why it has no replica although it is up, as sentences
   * @param disk empty if the node has not reported it, or keeps its data in memory
   * @param info empty unless the node runs the event store in a Pekko Cluster
   */
  public record Node(
      String name,
      PlacementStatus.State state,
      boolean down,
      Optional<String> zone,
      int replicas,
      int leaders,
      Optional<String> whyNoReplica,
      Optional<Disk> disk,
      Optional<NodeInfo> info) {

    /** Whether the node answers, and the cluster counts on it. */
    public boolean isUp() {
      return !down
          && (state == PlacementStatus.State.UP
              || state == PlacementStatus.State.DRAINING
              || replicas > 0);
    }
  }

  /**
   * The disk of a node's data directory.
   *
   * @param dataBytes the size of the files in the data directory
   * @param retainedBytes the size, before compression, of the writes that the node keeps until a
   *     copy to another node, a backup or the archive has fetched them
   * @param full whether it has less free space than {@code pekko-raft.event-store.min-free-space}
   * @param damage the damage of the node's data that is not repaired yet, as sentences
   * @param outvoted the subdirectories with data that differs from the majority's, which the node
   *     keeps until an operator or an erasure releases them
   */
  public record Disk(
      long dataBytes,
      long retainedBytes,
      long freeBytes,
      long totalBytes,
      boolean full,
      List<String> damage,
      List<String> outvoted) {
    public Disk {
      damage = List.copyOf(damage);
      outvoted = List.copyOf(outvoted);
    }
  }

  /**
   * A Raft group.
   *
   * @param placed whether the placement chooses its members, as it does for event groups
   * @param wantedReplicas the number of voters that it should have
   * @param replicas its voters
   * @param leaderProgressing whether it has a leader with a quorum, and that leader reports no
   *     error
   */
  public record Group(
      String name,
      GroupState state,
      boolean placed,
      int wantedReplicas,
      List<Replica> replicas,
      boolean leaderProgressing) {

    public Group {
      replicas = List.copyOf(replicas);
    }

    /** Whether it serves only reads and deletions, because its quorum needs a full disk. */
    public boolean refusesWrites() {
      return state != GroupState.UNAVAILABLE
          && 2 * healthyReplicas() <= replicas.size()
          && replicas.stream().anyMatch(Replica::hasFullDisk);
    }

    /**
     * Whether the group can commit writes: its leader makes progress, and a quorum has free disk
     * space.
     */
    public boolean isProgressing() {
      return leaderProgressing && !refusesWrites();
    }

    /** The number of its replicas without a problem. */
    public int healthyReplicas() {
      return (int) replicas.stream().filter(replica -> replica.problem().isEmpty()).count();
    }
  }

  /**
   * A voter of a group.
   *
   * @param node the name of its node
   * @param problem why it is not a current copy of the group's data; empty if it is healthy
   */
  public record Replica(String peer, String node, boolean leader, Optional<Problem> problem) {
    private boolean hasFullDisk() {
      return problem.filter(it -> it.kind() == Problem.Kind.DISK_FULL).isPresent();
    }
  }

  /**
   * The traffic of an entity type in the last 10 s.
   *
   * @param perSecond the writes of persistent actors
   * @param failuresPerSecond those of them that have failed
   * @param median the latency; empty without traffic
   */
  public record Traffic(
      String type,
      double perSecond,
      double failuresPerSecond,
      Optional<Duration> median,
      Optional<Duration> p99) {}

  /** The problems of one kind. */
  public List<Problem> problems(Problem.Kind kind) {
    return problems.stream().filter(problem -> problem.kind() == kind).toList();
  }

  /** The state of the cluster in one word. Warnings and the problems of peers do not count. */
  public Condition condition() {
    if (!problems(Problem.Kind.CLUSTER_SPLIT).isEmpty()) {
      return Condition.SPLIT;
    }
    if (groups.isEmpty() || groups.stream().anyMatch(it -> it.state() == GroupState.UNAVAILABLE)) {
      return Condition.UNAVAILABLE;
    }
    return errors().isEmpty() ? Condition.HEALTHY : Condition.DEGRADED;
  }

  /**
   * The errors of the cluster in one line, or else a sentence that says whether its data is
   * replicated.
   */
  public String summary() {
    if (!errors().isEmpty()) {
      return String.join(" ", errors());
    }
    if (groups.stream().noneMatch(ClusterStatus::isOnOneNode)) {
      return "All groups are available and fully replicated.";
    }
    var subject = groups.stream().allMatch(ClusterStatus::isOnOneNode) ? "each" : "some data";
    return "All groups are available, but " + subject + " is stored on only one node.";
  }

  private static boolean isOnOneNode(Group group) {
    return group.replicas().stream().map(Replica::node).distinct().count() == 1;
  }

  private List<String> errors() {
    return problems.stream()
        .filter(problem -> problem.peer().isEmpty() && problem.severity() == Problem.Severity.ERROR)
        .map(Problem::description)
        .toList();
  }

  /**
   * How many more nodes may fail, whichever they are, before a group loses its quorum. It is 0 if a
   * group has none.
   */
  public int toleratedFailures() {
    return toleratedFailures(Replica::node);
  }

  /** Like {@link #toleratedFailures}, for whole zones. Empty unless each replica has a zone. */
  public Optional<Integer> toleratedZoneFailures() {
    var zones = new HashMap<String, String>();
    nodes.forEach(node -> node.zone().ifPresent(zone -> zones.put(node.name(), zone)));
    var replicas = groups.stream().flatMap(group -> group.replicas().stream());
    return !zones.isEmpty() && replicas.map(Replica::node).allMatch(zones::containsKey)
        ? Optional.of(toleratedFailures(replica -> zones.get(replica.node())))
        : Optional.empty();
  }

  private int toleratedFailures(Function<Replica, String> failureDomain) {
    return groups.stream()
        .mapToInt(group -> toleratedFailures(group, failureDomain))
        .min()
        .orElse(0);
  }

  /** In the worst case, the domains with the most healthy replicas fail. */
  private static int toleratedFailures(Group group, Function<Replica, String> failureDomain) {
    var healthy =
        group.replicas().stream()
            .filter(replica -> replica.problem().isEmpty())
            .collect(Collectors.groupingBy(failureDomain, Collectors.counting()));
    long spare = group.healthyReplicas() - (group.replicas().size() / 2 + 1);
    var failures = 0;
    for (var count : healthy.values().stream().sorted(Comparator.reverseOrder()).toList()) {
      spare -= count;
      if (spare >= 0) {
        failures++;
      }
    }
    return failures;
  }
}
