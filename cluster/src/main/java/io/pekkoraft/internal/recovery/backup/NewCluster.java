package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.cluster.placement.LocalPlacement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.core.group.NewGroup;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Describes the cluster that a restore or the promotion of a standby creates: which Raft groups
 * exist, which data directories (one for each node that stores data) hold their peers, and the
 * random ids that distinguish these groups from those of any other cluster. A standby is a restore
 * that keeps applying the newest writes from a cluster's continuous backup, until an operator
 * promotes it to a running cluster. The <em>former cluster</em> is the cluster that was backed up.
 *
 * <p>All restored data directories must agree on this information, or their peers would not
 * recognize each other as members of the same groups. It is therefore generated only once, by
 * {@link #draw}, and is shared as JSON if each node restores its own directory. {@link
 * RestoredPeers} writes it to a data directory.
 *
 * <p>There are four kinds of groups. The placement group replicates the placement table, which
 * assigns replicas to data directories. Event groups store the event store's entities. Machine
 * groups run an application's state machine on nodes that the library chooses. Plain groups are
 * groups whose peers the application spawns itself.
 *
 * @param id the id of the placement table. A node whose table has a different id cannot run in the
 *     same cluster as the restored nodes
 * @param time the time from which the first terms and log indexes of plain groups and machine
 *     groups are derived, so that they exceed those of the former cluster; see {@code NewStart}
 * @param format the format version of the restored data
 * @param directories the data directories, ordered by their numbers in the placement table
 * @param groups all groups including the placement group, keyed by name
 * @param hasFinalSnapshots true only if the snapshots from which the machine groups start include
 *     every command of those groups in the former cluster
 */
public record NewCluster(
    String id,
    Instant time,
    int format,
    Shape shape,
    List<Directory> directories,
    SortedMap<String, Group> groups,
    boolean hasFinalSnapshots) {

  private static final int DEFAULT_CAPACITY = 100;

  /**
   * The lowest format version for which {@link #hasFinalSnapshots} may be set. Every release of the
   * library that can read data of this version also knows that flag, so no node of a standby
   * ignores it.
   */
  private static final int FORMAT_WITH_FINAL_SNAPSHOTS = 9;

  /**
   * The layout of the new cluster: the operator's choices, completed with defaults by {@link
   * RestorePlan}.
   *
   * @param groups the number of event groups, or 0 if the cluster has no event store
   * @param replicas the number of replicas of each event group and machine group
   * @param isCluster true if the library places groups on the nodes of a Pekko Cluster
   * @param peers the peer ids of each plain group, keyed by group name. Each list is in the order
   *     of the data directories
   */
  public record Shape(
      int groups, int replicas, boolean isCluster, Map<String, List<PeerId>> peers) {

    /**
     * Returns the numbers of the event groups that get a replica in {@code directory} when the
     * groups are spread over the directories in {@code all}.
     */
    public SortedSet<Integer> groupsOn(Directory directory, List<Directory> all) {
      var numbers = new TreeSet<Integer>();
      for (var number = 0; number < groups; number++) {
        numbers.add(number);
      }
      if (isCluster) {
        var table = place(all);
        var own = table.groupsOn(table.dataDirNumberOf(directory.id()).orElseThrow());
        numbers.removeIf(number -> !own.contains(PlacementTable.groupName(number)));
      }
      return numbers;
    }

    private PlacementTable place(List<Directory> directories) {
      var dataDirs = directories.stream().map(Directory::toDataDir).toList();
      return PlacementRules.firstTable("", dataDirs, groups, replicas);
    }
  }

  /**
   * A data directory of the new cluster. The node name and the zone are provisional: when a node
   * starts on the directory, it replaces them with its own name and zone.
   */
  public record Directory(String id, String node, String zone) {

    private DataDir toDataDir() {
      return new DataDir(id, node, zone, DEFAULT_CAPACITY, "", PlacementTable.DataDirState.UP);
    }
  }

  enum Kind {
    PLACEMENT,
    EVENTS,
    MACHINE,
    PLAIN
  }

  public record Group(Kind kind, long id, List<Peer> peers) {

    private static Group draw(Kind kind, List<Peer> peers) {
      return new Group(kind, NewGroup.randomId().value(), peers);
    }

    public List<PeerId> peersIn(String directory) {
      return peers.stream().filter(it -> it.directory().equals(directory)).map(Peer::id).toList();
    }

    NewGroup named(String name) {
      var incarnations = new TreeMap<PeerId, Incarnation>();
      peers.forEach(peer -> incarnations.put(peer.id(), Incarnation.of(peer.incarnation())));
      var founders = Configuration.of(incarnations.keySet()).withIncarnations(incarnations);
      return new NewGroup(name, GroupId.of(id), founders, GroupId.NONE);
    }
  }

  /**
   * One of the peers with which a group of the new cluster is first started.
   *
   * @param directory the id of the data directory that stores the peer
   */
  record Peer(PeerId id, long incarnation, String directory) {

    private static Peer draw(PeerId id, String directory) {
      return new Peer(id, NewGroup.randomId().value(), directory);
    }
  }

  /**
   * Assigns the groups to data directories, and generates new random ids for the cluster and its
   * groups.
   *
   * @param all the directories over which the restore or standby has spread the data of the event
   *     groups
   * @param founders the directories in {@code all} with which the new cluster is first started, for
   *     example those of the standby nodes that are available at the promotion. Each event group
   *     must have a replica in at least one of these directories. The running cluster later adds
   *     the replicas that the other directories would have held
   */
  public static NewCluster draw(
      Shape shape,
      int format,
      Instant time,
      List<Directory> all,
      List<Directory> founders,
      SavedSnapshots snapshots) {
    var groups = new TreeMap<String, Group>();
    var numbered = founders;
    if (shape.groups() > 0 || shape.isCluster()) {
      var table = tableOf(shape, all, founders, snapshots.machines().keySet());
      numbered =
          table.dataDirs().values().stream()
              .map(it -> new Directory(it.id(), it.node(), it.zone()))
              .toList();
      for (var name : table.groups().keySet()) {
        var peers =
            table.groups().get(name).stream()
                .map(number ->
                    Peer.draw(
                        shape.isCluster() ? PlacementTable.peerOn(number) : LocalPlacement.PEER,
                        table.dataDirs().get(number).id()))
                .toList();
        groups.put(name, Group.draw(kindOf(name, table), peers));
      }
    }
    shape
        .peers()
        .forEach((name, ids) -> {
          if (snapshots.plainGroups().containsKey(name)) {
            groups.put(name, Group.draw(Kind.PLAIN, plainPeers(ids, all, founders)));
          }
        });
    return new NewCluster(
        UUID.randomUUID().toString(), time, format, shape, numbered, groups, false);
  }

  /**
   * Returns a copy of this description in which {@link #hasFinalSnapshots} is set, for a planned
   * promotion without data loss. The flag matters to the state machine of the library's distributed
   * locks, for example. Without the flag, the former cluster may have granted a lock after the
   * snapshot was taken. The restored state machine does not know the holder of such a lock, and has
   * to wait until the lock has certainly expired. With the flag, the promotion causes no such wait.
   *
   * <p>The flag is not set if the data has format version 8, that of release 0.3.0. Some nodes of
   * such a standby may still run that release and would ignore the flag, so the replicas of a group
   * would start with different states.
   */
  public NewCluster withFinalSnapshots() {
    var isKnownToAllNodes = format >= FORMAT_WITH_FINAL_SNAPSHOTS;
    return new NewCluster(id, time, format, shape, directories, groups, isKnownToAllNodes);
  }

  /**
   * Returns true if {@code group} is a machine group and {@link #hasFinalSnapshots} is set. The
   * group's snapshot is then <em>final</em>, which means that it includes every command of that
   * group in the former cluster. The snapshot of a plain group never counts as final. Before a
   * planned promotion, {@code ctl close} makes the former cluster reject writes, but its plain
   * groups continue to accept commands.
   */
  boolean hasFinalSnapshotOf(Group group) {
    return hasFinalSnapshots && group.kind() == Kind.MACHINE;
  }

  private static PlacementTable tableOf(
      Shape shape, List<Directory> all, List<Directory> founders, Set<String> machines) {
    var whole = shape.place(all);
    var table = shape.place(founders);
    for (var number = 0; number < shape.groups(); number++) {
      var name = PlacementTable.groupName(number);
      var members = new TreeSet<Integer>();
      for (var member : whole.groups().get(name)) {
        table.dataDirNumberOf(whole.dataDirs().get(member).id()).ifPresent(members::add);
      }
      table = table.withGroup(name, members);
    }
    for (var name : machines) {
      table = PlacementRules.withRestoredMachine(table, name);
    }
    return table;
  }

  private static Kind kindOf(String group, PlacementTable table) {
    if (group.equals(PlacementTable.GROUP)) {
      return Kind.PLACEMENT;
    }
    return table.isMachineGroup(group) ? Kind.MACHINE : Kind.EVENTS;
  }

  /**
   * Assigns the peers of a plain group to the directories in order, and omits the peers whose
   * directory is not in {@code founders}. If there is only one directory, it holds all peers.
   */
  private static List<Peer> plainPeers(
      List<PeerId> ids, List<Directory> all, List<Directory> founders) {
    var peers = new ArrayList<Peer>();
    for (var index = 0; index < ids.size(); index++) {
      var directory = all.get(all.size() == 1 ? 0 : index);
      if (founders.contains(directory)) {
        peers.add(Peer.draw(ids.get(index), directory.id()));
      }
    }
    return peers;
  }

  public boolean has(String directory) {
    return directories.stream().anyMatch(it -> it.id().equals(directory));
  }

  /**
   * Returns the numbers of the event groups that have a replica in the data directory with the
   * given id.
   */
  public SortedSet<Integer> eventGroupsIn(String directory) {
    var numbers = new TreeSet<Integer>();
    for (var number = 0; number < shape.groups(); number++) {
      if (!eventGroup(number).peersIn(directory).isEmpty()) {
        numbers.add(number);
      }
    }
    return numbers;
  }

  public Group eventGroup(int number) {
    return groups.get(PlacementTable.groupName(number));
  }

  /**
   * Returns the initial placement table of the new cluster. This method must not be called for a
   * cluster that has only plain groups.
   */
  PlacementTable table() {
    var table =
        shape.isCluster() ? tableWithDirectories() : LocalPlacement.firstTable(shape.groups());
    for (var name : groups.keySet()) {
      if (groups.get(name).kind() == Kind.MACHINE) {
        table = table.withMachine(name, PlacementTable.MachineState.SERVING);
      }
    }
    return table.withFormatVersion(format);
  }

  private PlacementTable tableWithDirectories() {
    var table =
        PlacementTable.create(id)
            .withReplicas(shape.replicas())
            .withEventGroupCount(shape.groups())
            .withVersion(1);
    for (var directory : directories) {
      table = table.withNewDataDir(directory.toDataDir());
    }
    for (var group : groups.entrySet()) {
      if (group.getValue().kind() != Kind.PLAIN) {
        var members = new TreeSet<Integer>();
        for (var peer : group.getValue().peers()) {
          members.add(table.dataDirNumberOf(peer.directory()).orElseThrow());
        }
        table = table.withGroup(group.getKey(), members);
      }
    }
    return table;
  }
}
