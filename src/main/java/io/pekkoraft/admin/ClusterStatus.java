package io.pekkoraft.admin;

import io.pekkoraft.admin.NodeInfo.Membership;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The status of a cluster, as one node sees it. A node or a peer that this node can't reach counts
 * as down. New versions may add record components.
 *
 * @param self the name of the node that has collected the status
 * @param nodes sorted by name
 * @param groups the event groups, the placement group, and the groups with a peer on this node
 * @param moves the replicas that are being moved
 * @param paused whether moving replicas and leaders is paused
 * @param traffic of the nodes that answer, sorted by type
 * @param readers of the nodes that answer, sorted by query; for each node the 100 with the most lag
 * @param lastBackup as returned by {@code Backups.last}
 * @param archive as returned by {@code Backups.archive}
 * @param warnings risks that do not affect the {@link #condition}, such as a port without TLS, as
 *     sentences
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
    List<String> warnings) {

  public ClusterStatus {
    nodes = List.copyOf(nodes);
    groups = List.copyOf(groups);
    moves = List.copyOf(moves);
    traffic = List.copyOf(traffic);
    readers = List.copyOf(readers);
    warnings = List.copyOf(warnings);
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
   * @param name {@code pekko-raft.event-store.node-name}; without entities, the id of the node's
   *     peer
   * @param replicas the number of its replicas, in all {@link #groups}
   * @param leaders the number of these replicas that lead their groups
   * @param disk empty if the node has not reported it, or keeps its data in memory
   * @param info empty unless the node runs the event store in a Pekko Cluster
   */
  public record Node(
      String name,
      PlacementStatus.State state,
      Optional<String> zone,
      int replicas,
      int leaders,
      Optional<Disk> disk,
      Optional<NodeInfo> info) {

    /** Whether the node does not answer, although the cluster still counts on it. */
    public boolean isDown() {
      return state == PlacementStatus.State.DOWN
          || state == PlacementStatus.State.LOST && replicas > 0;
    }
  }

  /**
   * The disk of a node's data directory.
   *
   * @param dataBytes the size of the files in the data directory
   * @param full whether it has less free space than {@code pekko-raft.event-store.min-free-space}
   * @param damage the damage of the node's data that is not repaired yet, as sentences
   * @param outvoted the subdirectories with data that differs from the majority's, which the node
   *     keeps until an operator or an erasure releases them
   */
  public record Disk(
      long dataBytes,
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
   */
  public record Group(
      String name, GroupState state, boolean placed, int wantedReplicas, List<Replica> replicas) {

    public Group {
      replicas = List.copyOf(replicas);
    }

    /** Whether it serves only reads and deletions, because its quorum needs a full disk. */
    public boolean refusesWrites() {
      return state != GroupState.UNAVAILABLE
          && 2 * healthyReplicas() <= replicas.size()
          && replicas.stream().anyMatch(Replica::hasFullDisk);
    }

    public int healthyReplicas() {
      return (int) replicas.stream().filter(replica -> replica.problem().isEmpty()).count();
    }
  }

  /**
   * A voter of a group.
   *
   * @param node the name of its node
   * @param problem why it is not a current copy of the group's data, such as {@code does not
   *     answer}; empty if it is healthy
   */
  public record Replica(String peer, String node, boolean leader, Optional<String> problem) {
    /** The {@link #problem} of a replica whose disk is nearly full. */
    public static final String DISK_FULL = "has a full disk";

    private boolean hasFullDisk() {
      return problem.equals(Optional.of(DISK_FULL));
    }
  }

  /**
   * The traffic of an entity type in the last 10 s.
   *
   * @param perSecond the commands of {@code RaftEntity}s, or the writes of persistent actors
   * @param failuresPerSecond those of them that have failed
   * @param median the latency; empty without traffic
   */
  public record Traffic(
      String type,
      double perSecond,
      double failuresPerSecond,
      Optional<Duration> median,
      Optional<Duration> p99) {}

  public List<Group> unavailableGroups() {
    return groupsIn(GroupState.UNAVAILABLE);
  }

  public List<Group> underReplicatedGroups() {
    return groupsIn(GroupState.UNDER_REPLICATED);
  }

  private List<Group> groupsIn(GroupState state) {
    return groups.stream().filter(group -> group.state() == state).toList();
  }

  /** The nodes that are {@linkplain Node#isDown down}. */
  public List<Node> downNodes() {
    return nodes.stream().filter(Node::isDown).toList();
  }

  /** The names of the nodes whose disks are nearly full, sorted. */
  public List<String> fullNodes() {
    // The replicas' answers are some seconds newer than the figures of the disks.
    return Stream.concat(
            nodes.stream()
                .filter(node -> node.disk().filter(Disk::full).isPresent())
                .map(Node::name),
            groups.stream()
                .flatMap(group -> group.replicas().stream())
                .filter(Replica::hasFullDisk)
                .map(Replica::node))
        .distinct()
        .sorted()
        .toList();
  }

  private List<Node> nodesIn(Membership membership) {
    return nodes.stream()
        .filter(node -> node.info().filter(info -> info.membership() == membership).isPresent())
        .toList();
  }

  public Condition condition() {
    if (!nodesIn(Membership.SECOND_CLUSTER).isEmpty()) {
      return Condition.SPLIT;
    }
    if (groups.isEmpty() || !unavailableGroups().isEmpty()) {
      return Condition.UNAVAILABLE;
    }
    return problems().isEmpty() ? Condition.HEALTHY : Condition.DEGRADED;
  }

  /** What is wrong, as sentences, with causes before their effects; empty if nothing is. */
  public List<String> problems() {
    var problems = new ArrayList<String>();
    var second = nodesIn(Membership.SECOND_CLUSTER);
    if (!second.isEmpty()) {
      problems.add("The Pekko Cluster is split: shards and singletons may run twice.");
      problems.add("Restart the nodes of the second cluster: " + names(second) + ".");
    }
    if (groups.isEmpty()) {
      problems.add("No group has started on this node yet.");
    }
    var down = downNodes();
    if (!down.isEmpty()) {
      problems.add(share(down.size(), nodes.size(), "node") + " down: " + names(down) + ".");
    }
    var joining = nodesIn(Membership.JOINING);
    if (!joining.isEmpty()) {
      problems.add(
          share(joining.size(), nodes.size(), "node")
              + " waiting to join the Pekko Cluster: "
              + names(joining)
              + ".");
    }
    for (var node : nodes) {
      node.disk()
          .map(Disk::damage)
          .filter(damage -> !damage.isEmpty())
          .ifPresent(
              damage ->
                  problems.add(
                      "Node " + node.name() + " has damaged data. " + String.join(" ", damage)));
      node.disk()
          .map(Disk::outvoted)
          .filter(names -> !names.isEmpty())
          .ifPresent(
              names ->
                  problems.add(
                      "Node "
                          + node.name()
                          + " keeps outvoted files in "
                          + names
                          + " until the next erasure. Check the data, and then run `ctl"
                          + " release-outvoted "
                          + node.name()
                          + "`."));
    }
    if (!unavailableGroups().isEmpty()) {
      problems.add(share(unavailableGroups().size(), groups.size(), "group") + " unavailable.");
    }
    if (!fullNodes().isEmpty()) {
      problems.add("The disk is full on " + String.join(", ", fullNodes()) + ".");
    }
    var refusing = (int) groups.stream().filter(Group::refusesWrites).count();
    if (refusing > 0) {
      problems.add(share(refusing, groups.size(), "group") + " refusing writes.");
    }
    if (!underReplicatedGroups().isEmpty()) {
      problems.add(
          share(underReplicatedGroups().size(), groups.size(), "group") + " under-replicated.");
    }
    return problems;
  }

  /** The {@link #problems} in one line, or a sentence that says that there are none. */
  public String summary() {
    return problems().isEmpty()
        ? "All groups are available and fully replicated."
        : String.join(" ", problems());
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

  private static String share(int some, int all, String noun) {
    return some + " of " + all + " " + noun + (all == 1 ? "" : "s") + (some == 1 ? " is" : " are");
  }

  private static String names(List<Node> nodes) {
    return String.join(", ", nodes.stream().map(Node::name).toList());
  }
}
