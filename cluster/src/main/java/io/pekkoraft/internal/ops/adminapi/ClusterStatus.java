package io.pekkoraft.internal.ops.adminapi;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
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
import java.util.stream.Stream;

/**
 * The status of a cluster as seen from one node. The admin HTTP interface sends it to the web
 * console and to {@code pekko-raft ctl}, and the cluster's metrics are derived from it. A node or a
 * peer (a member of a Raft group) that the collecting node cannot reach normally counts as down.
 * New versions may add record components.
 *
 * <p>The event store (the replicated journal) divides its entities among Raft groups, the <em>event
 * groups</em>. A <em>machine group</em> runs an application's state machine. The <em>placement</em>
 * assigns the replicas of both kinds of group to nodes, and is stored in another Raft group, the
 * <em>placement group</em>.
 *
 * @param self the name of the node that has collected the status
 * @param nodes the nodes of the cluster, sorted by name
 * @param groups the event groups, the placement group, the machine groups that have finished being
 *     created, and any groups outside the placement that have a peer on the collecting node
 * @param moves the replicas that are being moved between nodes
 * @param paused whether the moving of replicas and leaders is paused
 * @param traffic the write traffic of the nodes that have responded, sorted by entity type
 * @param readers the lag of the running queries on the nodes that have responded, sorted by query.
 *     One element covers the queries on one node that have the same description, such as {@code
 *     events by type Order}. For each node, only the 100 elements with the most lag are included
 * @param lastBackup the last complete backup, as returned by {@code Backups.last}
 * @param archive the status of the archive (the continuous backup), as returned by {@code
 *     Backups.archive}
 * @param problems the problems that were found. The problems of nodes normally come before the
 *     problems of groups and peers that they may cause. The list is not sorted by severity. A
 *     problem that a peer has in several groups is listed once. A peer's problem is omitted if a
 *     problem of its node explains it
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

  /**
   * The overall health of a cluster: whether all its data is available, and whether all replicas of
   * the data are intact.
   */
  public enum Condition {
    HEALTHY,
    /**
     * All groups have a leader, but the cluster has an error, such as a missing node or replica, a
     * full disk, or corrupt data.
     */
    DEGRADED,
    /** At least one group cannot serve requests, or no group has started. */
    UNAVAILABLE,
    /**
     * The nodes have formed more than one Pekko Cluster. This condition takes precedence over the
     * other conditions.
     */
    SPLIT
  }

  /**
   * The health of a Raft group: whether it serves requests, and whether it has all its replicas.
   */
  public enum GroupState {
    HEALTHY,
    /** The group serves requests, but has fewer healthy replicas than it should have. */
    UNDER_REPLICATED,
    /**
     * The group has no leader that reaches a quorum. A group is also in this state during a normal
     * election.
     */
    UNAVAILABLE
  }

  /**
   * The status of one node. Nodes without a data directory, which hold no replicas, are included.
   *
   * @param name the node's {@code pekko-raft.placement.node-name}. A node that the placement does
   *     not know may instead be named after its address or the id of one of its peers
   * @param down true if the node does not respond although the cluster still expects it to run, or
   *     if the node is {@code LOST} but still has replicas. The value is normally false for a node
   *     without replicas that has left the cluster gracefully
   * @param replicas the number of replicas on the node, excluding a replica of the placement group
   * @param leaders how many of these replicas are the leaders of their groups
   * @param whyNoReplica an explanation, in full sentences, of why the node holds no replica
   *     although it is up
   * @param disk the node's disk usage, or empty if the node has not reported it or has no data
   *     directory
   * @param info further details of the node, or empty if none are known, as is the case without
   *     Pekko Cluster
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

    /**
     * Returns true if the node is not {@link #down}, and either is in the state {@code UP} or
     * {@code DRAINING} (its replicas are being moved away) or still holds replicas.
     */
    public boolean isUp() {
      return !down
          && (state == PlacementStatus.State.UP
              || state == PlacementStatus.State.DRAINING
              || replicas > 0);
    }
  }

  /**
   * The status of the disk that holds a node's data directory.
   *
   * @param dataBytes the total size of the files in the data directory
   * @param retainedBytes the uncompressed size of the writes that the node keeps until they have
   *     been fetched. They are kept for another node that is copying a replica, for a backup, or
   *     for the archive (the continuous backup)
   * @param full whether the node's event store has found less free space than {@code
   *     pekko-raft.event-store.min-free-space}. The value stays true until the free space exceeds
   *     that setting by a small margin
   * @param damage descriptions, in full sentences, of corrupt data on the node that has not been
   *     repaired yet
   * @param outvoted the subdirectories that hold replicas whose data differed from that of the
   *     majority of their group. The node keeps these directories until an operator, or an erasure
   *     (the removal of deleted data from the node's files), releases them for deletion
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
   * The status of one Raft group.
   *
   * @param placed whether the library chooses the nodes of the group's members, as it does for the
   *     groups of the event store
   * @param wantedReplicas the number of voters that the group should have
   * @param replicas the group's current voters. In a joint configuration, these are the new voters
   * @param outgoing the old voters of a joint configuration. The list is empty if the group is not
   *     changing its voters
   * @param leaderProgressing whether the group has a leader that reaches a quorum and reports no
   *     error
   */
  public record Group(
      String name,
      GroupState state,
      boolean placed,
      int wantedReplicas,
      List<Replica> replicas,
      @JsonSetter(nulls = Nulls.AS_EMPTY) List<Replica> outgoing,
      boolean leaderProgressing) {

    public Group {
      replicas = List.copyOf(replicas);
      outgoing = List.copyOf(outgoing);
    }

    /**
     * Returns the sets of voters. A quorum needs a majority of each set. A joint configuration has
     * two such sets (§6), and any other configuration has one.
     */
    public List<List<Replica>> voterSets() {
      return outgoing.isEmpty() ? List.of(replicas) : List.of(replicas, outgoing);
    }

    /** Returns all voters, including the old voters of a joint configuration. */
    public Stream<Replica> allVoters() {
      return voterSets().stream().flatMap(List::stream).distinct();
    }

    /**
     * Returns true if the group is available, but its healthy replicas do not form a quorum, and at
     * least one of the other replicas has a full disk. The group then normally serves only reads
     * and requests that delete data.
     */
    public boolean refusesWrites() {
      return state != GroupState.UNAVAILABLE
          && voterSets().stream()
              .filter(voters -> 2 * countHealthy(voters) <= voters.size())
              .flatMap(List::stream)
              .anyMatch(Replica::hasFullDisk);
    }

    /**
     * Returns true if the group appears able to commit writes: its leader makes progress, and the
     * group does not {@linkplain #refusesWrites refuse writes} because of full disks.
     */
    public boolean isProgressing() {
      return leaderProgressing && !refusesWrites();
    }

    /** Returns the number of the group's replicas that have no problem. */
    public int healthyReplicas() {
      return countHealthy(replicas);
    }
  }

  private static int countHealthy(List<Replica> replicas) {
    return (int) replicas.stream().filter(replica -> replica.problem().isEmpty()).count();
  }

  /**
   * The status of one voter of a group.
   *
   * @param node the name of the node on which the replica runs
   * @param problem the reason why the replica is not an up-to-date copy of the group's data, or
   *     empty if the replica is healthy
   */
  public record Replica(String peer, String node, boolean leader, Optional<Problem> problem) {
    private boolean hasFullDisk() {
      return problem.filter(it -> it.kind() == Problem.Kind.DISK_FULL).isPresent();
    }
  }

  /**
   * The write traffic of one entity type during approximately the last 10 seconds.
   *
   * @param perSecond the number of writes per second by persistent actors of this type
   * @param failuresPerSecond the number of these writes per second that have failed
   * @param median the median write latency, or empty if there were no writes
   */
  public record Traffic(
      String type,
      double perSecond,
      double failuresPerSecond,
      Optional<Duration> median,
      Optional<Duration> p99) {}

  /** Returns the problems of the given kind. */
  public List<Problem> problems(Problem.Kind kind) {
    return problems.stream().filter(problem -> problem.kind() == kind).toList();
  }

  /**
   * Returns the overall health of the cluster. Problems whose {@link Problem.Severity severity} is
   * below {@code ERROR}, and the problems of individual peers, affect the result only indirectly,
   * for example by changing the {@link GroupState} of a group.
   */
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
   * Returns a one-line summary for an operator. The line lists the errors of the cluster or, if
   * there are no errors, states whether the data is replicated.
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
   * Returns how many more nodes may fail, in the worst case, while the healthy replicas of every
   * group still form a quorum. Returns 0 if a group already has no such quorum.
   */
  public int toleratedFailures() {
    return toleratedFailures(Replica::node);
  }

  /**
   * Returns how many more whole zones may fail, in the worst case, while the healthy replicas of
   * every group still form a quorum. A zone is a set of nodes that may fail together, such as a
   * data center. Returns empty unless the node of every replica has a zone.
   */
  public Optional<Integer> toleratedZoneFailures() {
    var zones = new HashMap<String, String>();
    nodes.forEach(node -> node.zone().ifPresent(zone -> zones.put(node.name(), zone)));
    var replicas = groups.stream().flatMap(Group::allVoters);
    return !zones.isEmpty() && replicas.map(Replica::node).allMatch(zones::containsKey)
        ? Optional.of(toleratedFailures(replica -> zones.get(replica.node())))
        : Optional.empty();
  }

  private int toleratedFailures(Function<Replica, String> failureDomain) {
    return groups.stream()
        .flatMap(group -> group.voterSets().stream())
        .mapToInt(voters -> toleratedFailures(voters, failureDomain))
        .min()
        .orElse(0);
  }

  /**
   * Returns how many failure domains (nodes or zones) may fail while the healthy replicas are still
   * a majority of the voters. The method assumes the worst case, in which the domains with the most
   * healthy replicas fail first.
   */
  private static int toleratedFailures(
      List<Replica> voters, Function<Replica, String> failureDomain) {
    var healthy =
        voters.stream()
            .filter(replica -> replica.problem().isEmpty())
            .collect(Collectors.groupingBy(failureDomain, Collectors.counting()));
    long spare = countHealthy(voters) - (voters.size() / 2 + 1);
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
