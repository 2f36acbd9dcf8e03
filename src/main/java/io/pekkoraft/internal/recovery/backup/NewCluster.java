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
 * All that the data directories of a restored cluster must agree on: which groups exist, where
 * their peers are, and the random ids that tell them from any other cluster. It is drawn once. If
 * each node restores its own directory, the nodes share it as JSON.
 *
 * @param id of the placement table. A node with another one does not run beside these nodes
 * @param time from which plain groups and machine groups take their first terms and indexes
 * @param directories in the order of their numbers in the placement table
 * @param groups by their names, including the placement group
 * @param hasFinalSnapshots whether the machine groups begin with every command of the former
 *     cluster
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

  /** The first format whose standby nodes all know {@link #hasFinalSnapshots}. */
  private static final int FORMAT_WITH_FINAL_SNAPSHOTS = 9;

  /**
   * The choices of the operator, completed by the {@link RestorePlan}.
   *
   * @param groups the number of event groups; 0 without an event store
   * @param peers of each plain group, in the order of the directories
   */
  public record Shape(
      int groups, int replicas, boolean isCluster, Map<String, List<PeerId>> peers) {

    /** The numbers of the event groups that one of these directories gets. */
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

  /** A data directory. Its node replaces the name and the zone by its own when it starts. */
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
   * @param directory the id of its data directory
   */
  record Peer(PeerId id, long incarnation, String directory) {

    private static Peer draw(PeerId id, String directory) {
      return new Peer(id, NewGroup.randomId().value(), directory);
    }
  }

  /**
   * Places the groups, and draws new ids.
   *
   * @param all the directories over which the event groups were spread
   * @param founders those of them that take part. Each event group must be on one of them. The
   *     running cluster adds the replicas that it lacks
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
                .map(
                    number ->
                        Peer.draw(
                            shape.isCluster() ? PlacementTable.peerOn(number) : LocalPlacement.PEER,
                            table.dataDirs().get(number).id()))
                .toList();
        groups.put(name, Group.draw(kindOf(name, table), peers));
      }
    }
    shape
        .peers()
        .forEach(
            (name, ids) -> {
              if (snapshots.plainGroups().containsKey(name)) {
                groups.put(name, Group.draw(Kind.PLAIN, plainPeers(ids, all, founders)));
              }
            });
    return new NewCluster(
        UUID.randomUUID().toString(), time, format, shape, numbered, groups, false);
  }

  /**
   * Returns this cluster as the result of a planned promotion that has lost nothing. Its locks then
   * need not wait for unknown holders.
   *
   * <p>An archive of release 0.3.0 is excluded. Some nodes of its standby may still run that
   * release and ignore the flag, and the replicas of a group would begin with different states.
   */
  public NewCluster withFinalSnapshots() {
    var isKnownToAllNodes = format >= FORMAT_WITH_FINAL_SNAPSHOTS;
    return new NewCluster(id, time, format, shape, directories, groups, isKnownToAllNodes);
  }

  /** A plain group never has a final snapshot, because closing a cluster does not stop it. */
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

  /** A single directory has all peers. */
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

  /** The numbers of the event groups that have a replica in a directory. */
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

  /** The first placement table. Only for a cluster that has more than plain groups. */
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
