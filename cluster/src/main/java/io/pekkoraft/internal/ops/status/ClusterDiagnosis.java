package io.pekkoraft.internal.ops.status;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.RestoreDrill;
import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo.Membership;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.raft.rules.diagnosis.SameProblems;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Node;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Replica;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Derives the list of problems in the cluster status from the state of the nodes, the state of the
 * Raft groups, and the problems that individual peers (group members) report. {@link
 * StatusCollector} calls this class after it has collected the responses.
 *
 * <p>One fault usually has many symptoms. For example, if a node is down, the leader of every group
 * with a replica on that node normally reports a silent follower. This class reports such a fault
 * once, for the node, and omits the reports of the individual groups. It lists causes before their
 * effects.
 */
public final class ClusterDiagnosis {
  public static final String LAST_RESORT =
      "If the data of a quorum is gone permanently, only `pekko-raft recover` or a backup helps.";

  private static final String ADD_NODES =
      "Too few nodes are left. Add nodes with empty data directories.";

  /**
   * The kinds of peer problem that a full disk causes. They are not listed separately for a node
   * whose disk is reported as full.
   */
  private static final Set<Kind> EFFECTS_OF_FULL_DISK =
      EnumSet.of(
          Kind.DISK_FULL,
          Kind.BEHIND_WITH_FULL_DISK,
          Kind.FOLLOWER_SILENT,
          Kind.FOLLOWER_LAGGING,
          Kind.FOLLOWER_NEEDS_SNAPSHOT);

  private final List<Node> nodes;
  private final List<Group> groups;
  private final List<Problem> ofPeers;
  private final List<String> down;
  private final List<String> full;
  private final List<Problem> problems = new ArrayList<>();

  private ClusterDiagnosis(List<Node> nodes, List<Group> groups, List<Problem> ofPeers) {
    this.nodes = nodes;
    this.groups = groups;
    this.ofPeers = ofPeers;
    this.down = nodes(Node::down);
    // Also include the nodes whose peers report a full disk, because the disk usage is cached, and
    // can be a few seconds older than the responses of the peers.
    this.full =
        Stream.concat(
                nodes(node -> node.disk().filter(Disk::full).isPresent()).stream(),
                ofPeers.stream()
                    .filter(it -> it.kind() == Kind.DISK_FULL)
                    .flatMap(it -> it.nodes().stream()))
            .distinct()
            .sorted()
            .toList();
  }

  /**
   * Returns the problems of the cluster, with causes before their effects.
   *
   * @param differing the groups in which a scrub (the background verification of stored data) has
   *     found that the replicas differ and that no majority of them agrees
   * @param ofPeers the problems that the peers have reported
   * @param hasJustStarted true if this node started so recently that the other nodes may not have
   *     had time to respond. Nodes that have not responded are then not reported as down
   */
  static List<Problem> of(
      List<Node> nodes,
      List<Group> groups,
      List<Group> differing,
      List<Problem> ofPeers,
      boolean hasJustStarted) {
    var diagnosis = new ClusterDiagnosis(nodes, groups, ofPeers);
    diagnosis.checkSplit();
    differing.forEach(diagnosis::reportDifference);
    if (hasJustStarted && !diagnosis.down.isEmpty()) {
      var text =
          "This node has just started, and has not heard from " + names(diagnosis.down) + " yet.";
      diagnosis.problems.add(Problem.of(Kind.JUST_STARTED, text).withNodes(diagnosis.down));
      diagnosis.checkDisks();
    } else {
      diagnosis.checkNodes();
      diagnosis.checkDisks();
      diagnosis.checkGroups();
      diagnosis.checkGrowth();
      diagnosis.checkPeers();
    }
    return diagnosis.problems;
  }

  private void checkSplit() {
    var second = nodesIn(Membership.SECOND_CLUSTER);
    if (!second.isEmpty()) {
      problems.add(
          Problem.of(
                  Kind.CLUSTER_SPLIT,
                  "The Pekko Cluster is split: shards and singletons may run twice.")
              .withNodes(second)
              .withAdvice(
                  "Restart the nodes of the second cluster: "
                      + names(second)
                      + ". Until then, an entity can answer from an old state."));
    }
  }

  private void checkNodes() {
    if (groups.isEmpty()) {
      problems.add(Problem.of(Kind.NO_GROUPS, "No group has started on this node yet."));
    }
    ofNodes(Kind.NODES_DOWN, down, "down").ifPresent(problems::add);
    var hasMembers = !nodesIn(Membership.MEMBER).isEmpty();
    ofNodes(Kind.NODES_JOINING, nodesIn(Membership.JOINING), "waiting to join the Pekko Cluster")
        .map(it ->
            hasMembers ? it : it.withAdvice("No shard runs until a Pekko Cluster has formed."))
        .ifPresent(problems::add);
  }

  private void checkDisks() {
    nodes.forEach(node -> node.disk().ifPresent(disk -> checkData(node.name(), disk)));
    if (!full.isEmpty()) {
      problems.add(
          Problem.of(Kind.NODES_FULL, "The disk is full on " + names(full) + ".").withNodes(full));
    }
  }

  /**
   * Warns about nodes whose disk is filling up with a single replica of an event group (a Raft
   * group that stores a share of the replicated journal's entities). Adding nodes does not make
   * that replica smaller, because only whole replicas are moved between nodes. The operator must
   * enlarge the disks, or move the data to a journal with more groups.
   *
   * <p>The warning is raised as soon as the data is larger than the free space, because the
   * operator needs time to act, and because re-creating a replica from another node needs room for
   * a second copy.
   */
  private void checkGrowth() {
    var crowded =
        nodes(node ->
            eventReplicasOn(node) == 1
                && node.disk()
                    .filter(it -> !it.full() && it.dataBytes() > it.freeBytes())
                    .isPresent());
    if (!crowded.isEmpty()) {
      var text =
          "A single replica takes more than half of the space on "
              + names(crowded)
              + ", so further nodes would not help.";
      problems.add(
          Problem.of(Kind.MORE_GROUPS_NEEDED, text)
              .withNodes(crowded)
              .withAdvice(
                  "Enlarge the disks, or move to a store with more groups: see"
                      + " docs/operations/deployment.md."));
    }
  }

  private long eventReplicasOn(Node node) {
    return groups.stream()
        .filter(group -> PlacementTable.numberOf(group.name()).isPresent())
        .flatMap(group -> group.replicas().stream())
        .filter(replica -> replica.node().equals(node.name()))
        .count();
  }

  /**
   * Warns if a node retains a large amount of committed writes for a reader that has yet to fetch
   * them. There are three kinds of reader: a backup, the archive (the continuous backup), and
   * another node that is copying a replica. The warning gives the operator a chance to act, because
   * the node discards such writes when they take too much disk space (see {@code BatchRetention}).
   */
  private void checkRetention(String node, Disk disk) {
    var mib = disk.retainedBytes() >> 20;
    if (mib >= 64 && disk.retainedBytes() > disk.freeBytes() / 10) {
      var text =
          "Node "
              + node
              + " keeps "
              + mib
              + " MiB of writes that a replica copy to another node, a backup or the archive (the"
              + " continuous backup) has not fetched yet.";
      problems.add(
          Problem.of(Kind.WRITES_RETAINED, text)
              .withNodes(List.of(node))
              .withAdvice(
                  "Check that the copy, the backup or the archive makes progress, or enlarge the"
                      + " disk."));
    }
  }

  private void checkData(String node, Disk disk) {
    checkRetention(node, disk);
    if (!disk.damage().isEmpty()) {
      var text = "Node " + node + " has damaged data. " + String.join(" ", disk.damage());
      problems.add(Problem.of(Kind.DATA_DAMAGED, text).withNodes(List.of(node)));
    }
    if (!disk.outvoted().isEmpty()) {
      var text =
          "Node "
              + node
              + " keeps outvoted files in "
              + disk.outvoted()
              + " until the next erasure.";
      problems.add(
          Problem.of(Kind.FILES_OUTVOTED, text)
              .withNodes(List.of(node))
              .withAdvice("Check the data, and then run `ctl release-outvoted " + node + "`."));
    }
  }

  /**
   * Reports that the replicas of a group differ and that no majority of them agrees. The problem
   * names the nodes of all replicas, because the node that detected the difference may be the node
   * with the correct data.
   */
  private void reportDifference(Group group) {
    var holders = group.replicas().stream().map(Replica::node).toList();
    var absent = holders.stream().filter(down::contains).toList();
    var text =
        "The replicas of " + group.name() + " differ, and no majority agrees, so none was changed.";
    var step =
        absent.isEmpty()
            ? "see \"Data is missing\" in docs/operations/failures.md."
            : "start " + names(absent) + ".";
    problems.add(
        Problem.of(Kind.REPLICAS_DIFFER, text)
            .withNodes(holders)
            .withGroups(List.of(group.name()))
            .withAdvice("Keep the data directories of " + names(holders) + ", and " + step));
  }

  private void checkGroups() {
    ofGroups(Kind.GROUPS_UNAVAILABLE, in(GroupState.UNAVAILABLE), "unavailable")
        .map(it -> it.withAdvice(adviceForUnavailableGroups()))
        .ifPresent(problems::add);
    ofGroups(Kind.GROUPS_REFUSING_WRITES, Group::refusesWrites, "refusing writes")
        .ifPresent(problems::add);
    ofGroups(Kind.GROUPS_UNDER_REPLICATED, in(GroupState.UNDER_REPLICATED), "under-replicated")
        .map(it -> hasTooFewNodes() ? it.withAdvice(ADD_NODES) : it)
        .ifPresent(problems::add);
  }

  /**
   * Returns true if some group needs more replicas than there are nodes, even after the nodes that
   * are reported as down have returned. Only groups whose nodes the library chooses are considered.
   */
  private boolean hasTooFewNodes() {
    var expected = nodes(node -> node.isUp() || node.down()).size();
    return groups.stream().anyMatch(group -> group.placed() && group.wantedReplicas() > expected);
  }

  private String adviceForUnavailableGroups() {
    var first =
        down.isEmpty()
            ? "If an election does not make the groups available within seconds, run `ctl explain`"
                + " to see why."
            : "Start the nodes that are down.";
    return groups.stream().anyMatch(in(GroupState.UNAVAILABLE).and(Group::placed))
        ? first + " " + LAST_RESORT
        : first;
  }

  private void checkPeers() {
    var own = ofPeers.stream().filter(it -> !isCausedByNode(it));
    problems.addAll(SameProblems.merge(own.sorted(Comparator.comparing(Problem::severity))));
  }

  private boolean isCausedByNode(Problem problem) {
    return down.containsAll(problem.nodes())
        || full.containsAll(problem.nodes()) && EFFECTS_OF_FULL_DISK.contains(problem.kind());
  }

  /**
   * Returns a warning about the given nodes, whose Pekko Raft port accepts connections without
   * mutual TLS. The stream is empty if the list of nodes is empty.
   */
  static Stream<Problem> ofOpenPorts(List<String> nodes) {
    var text =
        "No mutual TLS on "
            + names(nodes)
            + ": any process that reaches the port of Pekko Raft can read and delete all data.";
    var problem = Problem.of(Kind.NO_MUTUAL_TLS, text).withAdvice("Turn on mutual TLS.");
    return nodes.isEmpty() ? Stream.empty() : Stream.of(problem.withNodes(nodes));
  }

  /**
   * Returns a single problem that lists the nodes that are closed for writes, with the reason of
   * the first node as its advice. A node is closed, for example, so that a standby copy of the
   * cluster can take over. The stream is empty if no node is closed.
   *
   * @param reasons the reason why each node is closed, by node name
   */
  static Stream<Problem> ofClosedNodes(SortedMap<String, String> reasons) {
    var nodes = List.copyOf(reasons.keySet());
    var problem = Problem.of(Kind.CLOSED, "Closed for writes: " + names(nodes) + ".");
    return reasons.values().stream().limit(1).map(problem.withNodes(nodes)::withAdvice);
  }

  /** The text omits the reason, which may name an entity. */
  static Problem ofWaitingErasure(String view) {
    var text = "An erasure waits, because view " + view + " may still have rows of deleted data.";
    return Problem.of(Kind.ERASURE_WAITING, text)
        .withAdvice(
            "Run `pekko-raft ctl rebuild "
                + view
                + "`. Or delete the rows, and repeat `ctl erase` with --force.");
  }

  static Problem ofReturnedData(String description) {
    return Problem.of(
            Kind.ERASED_DATA_RESTORED, "A restore has brought back erased data. " + description)
        .withAdvice("Remove that data, and then run `pekko-raft ctl erase` without an entity.");
  }

  static Problem ofLateScrub(String node, String advice) {
    var text = "The scrub of " + node + " does not finish within its interval.";
    return Problem.of(Kind.SCRUB_LATE, text).withNodes(List.of(node)).withAdvice(advice);
  }

  static Stream<Problem> ofArchive(ArchiveStatus archive) {
    var ofUploads =
        archive.problem().stream()
            .map(text ->
                archive.refused()
                    ? Problem.of(Kind.ARCHIVE_REFUSED, "New writes are not archived. " + text)
                    : Problem.of(Kind.ARCHIVE, text));
    var ofDrill = archive.lastDrill().flatMap(RestoreDrill::failure).stream();
    var others = Stream.concat(ofDrill, archive.warnings().stream());
    return Stream.concat(ofUploads, others.map(text -> Problem.of(Kind.ARCHIVE, text)));
  }

  private Optional<Problem> ofNodes(Kind kind, List<String> some, String state) {
    return share(some, nodes.size(), "node")
        .map(subject ->
            Problem.of(kind, subject + state + ": " + names(some) + ".").withNodes(some));
  }

  private Optional<Problem> ofGroups(Kind kind, Predicate<Group> isAffected, String state) {
    var some = groups.stream().filter(isAffected).map(Group::name).toList();
    return share(some, groups.size(), "group")
        .map(subject -> Problem.of(kind, subject + state + ".").withGroups(some));
  }

  /**
   * Returns the start of a sentence, such as {@code 2 of 3 nodes are}, or empty if {@code some} is
   * empty.
   */
  private static Optional<String> share(List<String> some, int all, String noun) {
    var verb = some.size() == 1 ? " is " : " are ";
    return Optional.of(some.size() + " of " + all + " " + noun + (all == 1 ? "" : "s") + verb)
        .filter(subject -> !some.isEmpty());
  }

  private List<String> nodesIn(Membership membership) {
    return nodes(node -> node.info().filter(info -> info.membership() == membership).isPresent());
  }

  private List<String> nodes(Predicate<Node> isAffected) {
    return nodes.stream().filter(isAffected).map(Node::name).toList();
  }

  private static Predicate<Group> in(GroupState state) {
    return group -> group.state() == state;
  }

  private static String names(List<String> names) {
    return String.join(", ", names);
  }
}
