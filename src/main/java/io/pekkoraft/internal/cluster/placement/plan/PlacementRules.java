package io.pekkoraft.internal.cluster.placement.plan;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Computes the next placement table from the observed state of the cluster: which data directories
 * the table contains, and which replicas are to be moved. A data directory is <em>present</em>
 * while its node is reachable, has opened the directory and has reported recently. Otherwise the
 * directory is <em>away</em>.
 *
 * @param lostAfter how long a directory may be away before its replicas are recreated on other
 *     directories
 * @param movesPerNode the maximum number of concurrent moves from or to one directory
 */
public record PlacementRules(Duration lostAfter, int movesPerNode) {
  /** The maximum number of replicas of a group. */
  public static final int MAX_REPLICAS = 9;

  /**
   * The state of the cluster, as the placement driver observes it.
   *
   * @param dataDirs the data directories that are present
   * @param away for how long each directory that is not present has been away, by the data
   *     directory's number
   * @param departed the directories that are lost or whose nodes have left the cluster, and the
   *     drained directories whose nodes have restarted
   * @param leaders the number of the directory that leads each group, if the group has a leader
   * @param machines what the application has initialized on the present directories
   */
  public record Observation(
      Collection<DataDir> dataDirs,
      Map<Integer, Duration> away,
      Set<Integer> departed,
      Map<String, Integer> leaders,
      MachineHosts machines) {

    /** Without machines. */
    public Observation(
        Collection<DataDir> dataDirs,
        Map<Integer, Duration> away,
        Set<Integer> departed,
        Map<String, Integer> leaders) {
      this(dataDirs, away, departed, leaders, MachineHosts.NONE);
    }
  }

  /**
   * The first table, for the first data directories of a cluster.
   *
   * @param dataDirs at least {@code replicas} directories
   * @param groups the number of event groups
   * @param replicas the number of replicas of each group
   */
  public static PlacementTable firstTable(
      String id, List<DataDir> dataDirs, int groups, int replicas) {
    var table = PlacementTable.create(id).withReplicas(replicas).withEventGroupCount(groups);
    for (var dataDir : byName(dataDirs)) {
      table = table.withNewDataDir(dataDir);
    }
    var planner = new MovePlanner(table, table.dataDirs().keySet(), 1);
    var voters = planner.foundersOf(PlacementTable.GROUP, table.replicasOf(PlacementTable.GROUP));
    table = table.withGroup(PlacementTable.GROUP, voters);
    for (var number = 0; number < groups; number++) {
      var group = PlacementTable.EVENT_GROUP_PREFIX + number;
      table = table.withGroup(group, groups == 1 ? voters : planner.foundersOf(group, replicas));
    }
    return table;
  }

  /**
   * Sets the number of replicas that each group should have. Moves then add or remove replicas.
   *
   * @param present the numbers of the data directories that are present
   * @throws IllegalArgumentException if the number is out of range, or the groups can't reach it
   */
  public static PlacementTable withReplicas(
      PlacementTable table, int replicas, Set<Integer> present) {
    if (replicas < 1 || replicas > MAX_REPLICAS) {
      throw new IllegalArgumentException(
          "The number of replicas must be from 1 to "
              + MAX_REPLICAS
              + ", but was "
              + replicas
              + ".");
    }
    if (replicas == table.replicas()) {
      return table;
    }
    var up =
        present.stream()
            .map(table.dataDirs()::get)
            .filter(dataDir -> dataDir.state() == DataDirState.UP)
            .map(DataDir::node)
            .sorted()
            .toList();
    if (up.size() < replicas) {
      throw new IllegalArgumentException(
          replicas
              + " replicas need as many storing nodes that are up and not draining, but there are"
              + " only "
              + up
              + ". Nothing was changed. Start more nodes first.");
    }
    var withoutQuorum =
        table.groups().keySet().stream()
            .filter(group -> !table.hasQuorumOn(group, present))
            .toList();
    if (!withoutQuorum.isEmpty()) {
      throw new IllegalArgumentException(
          "These groups have no reachable quorum, which a change of their replicas needs: "
              + withoutQuorum
              + ". Nothing was changed. Start the nodes that are down, or see `pekko-raft"
              + " recover`.");
    }
    return table.withReplicas(replicas);
  }

  /**
   * The next table; equal to {@code table} if nothing has to change. The caller increases the
   * version.
   */
  public PlacementTable next(PlacementTable table, Observation observation) {
    // A data directory that was given up is present until its node has learned that.
    var usable =
        observation.dataDirs().stream()
            .filter(dataDir -> !table.isAbandoned(dataDir.id()))
            .toList();
    var next = withPresentDataDirs(table, usable);
    next = withLostDataDirs(next, observation.away());
    next = withoutDeparted(next, observation.departed());
    var present = dataDirNumbers(next, usable);

    next =
        new MachinePlanner(next, present, observation.machines(), observation.leaders())
            .next(movesPerNode);
    return next.paused()
        ? next
        : next.withMoves(
            new MovePlanner(next, present, movesPerNode).withLeaders(observation.leaders()).next());
  }

  /** Adds a machine group that a restore founds on all its replicas at once. */
  public static PlacementTable withRestoredMachine(PlacementTable table, String name) {
    var reports = new TreeMap<Integer, MachineHosts.Report>();
    table
        .dataDirs()
        .keySet()
        .forEach(dataDir -> reports.put(dataDir, new MachineHosts.Report(0, Set.of(name))));
    var founders =
        MovePlanner.ofMachineGroups(table, reports.keySet(), 1, new MachineHosts(reports))
            .foundersOf(name, table.replicas());
    return table.withMachine(name, PlacementTable.MachineState.SERVING).withGroup(name, founders);
  }

  /**
   * The numbers of the given data directories. Data directories that are not in the table are
   * omitted.
   */
  public static Set<Integer> dataDirNumbers(PlacementTable table, Collection<DataDir> present) {
    return present.stream()
        .flatMap(dataDir -> table.dataDirNumberOf(dataDir.id()).stream())
        .collect(Collectors.toSet());
  }

  /** Those of the present data directories that may have replicas. */
  static Set<Integer> storing(PlacementTable table, Set<Integer> present) {
    return present.stream()
        .filter(number -> table.dataDirs().get(number).state() == DataDirState.UP)
        .collect(Collectors.toSet());
  }

  /** Why a data directory that is up has no replica, as sentences; empty for any other. */
  public static Optional<String> whyNoReplica(
      PlacementTable table, int dataDir, Set<Integer> present) {
    var up =
        table.dataDirs().keySet().stream()
            .filter(number -> table.dataDirs().get(number).state() == DataDirState.UP)
            .toList();
    if (!up.contains(dataDir)
        || !present.contains(dataDir)
        || !table.groupsOn(dataDir).stream().allMatch(PlacementTable.GROUP::equals)) {
      return Optional.empty();
    }
    if (table.eventGroupCount() == 0) {
      return Optional.of(
          table.machines().isEmpty()
              ? "The application has not initialized a machine group yet."
              : "Other nodes hold the replicas of all machine groups.");
    }
    var replicas = table.eventGroupCount() * table.replicas();
    if (replicas < up.size()) {
      return Optional.of(
          "The store has only "
              + replicas
              + " replicas, which other nodes hold. To spread it over more nodes, restore it with"
              + " more groups: see docs/journal/growing.md.");
    }
    return Optional.of(
        table.paused() || !present.containsAll(up)
            ? "Replicas may not move to it while moves are paused, or nodes are down."
            : "By the zones and capacities of the nodes, no replica has had to move to it.");
  }

  /**
   * Whether no replica has to be moved.
   *
   * @param presentIds the ids of the data directories that are present, even if they are not in the
   *     table yet
   * @param leaders the number of the directory that leads each group, if the group has a leader
   */
  public static boolean isBalanced(
      PlacementTable table, Set<String> presentIds, Map<String, Integer> leaders) {
    var presentNumbers =
        presentIds.stream()
            .flatMap(dataDir -> table.dataDirNumberOf(dataDir).stream())
            .collect(Collectors.toSet());
    return table.moves().isEmpty()
        && table.replicasToChange() == 0
        && presentNumbers.size() == presentIds.size()
        && table.dataDirs().entrySet().stream()
            .filter(dataDir -> !table.groupsOn(dataDir.getKey()).isEmpty())
            .allMatch(
                dataDir ->
                    dataDir.getValue().state() == DataDirState.UP
                        && presentNumbers.contains(dataDir.getKey()))
        && new MovePlanner(table, presentNumbers, 1).withLeaders(leaders).next().isEmpty();
  }

  /**
   * Whether no leadership transfer would spread the leaders of the event groups more evenly.
   *
   * @param leaders the number of the data directory that leads each group, if the group has a
   *     leader
   */
  public static boolean areLeadersBalanced(PlacementTable table, Map<String, Integer> leaders) {
    var eventGroupLeaders = new HashMap<>(leaders);
    eventGroupLeaders.remove(PlacementTable.GROUP);

    return new LeaderPlanner(table, table.dataDirs().keySet(), eventGroupLeaders)
        .next(1, Set.of())
        .isEmpty();
  }

  /** The data directories in the order in which new ones get their numbers. */
  private static List<DataDir> byName(Collection<DataDir> dataDirs) {
    return dataDirs.stream().sorted(Comparator.comparing(DataDir::node)).toList();
  }

  /**
   * Adds new data directories. A lost directory that has returned can be used again, unless it was
   * draining.
   */
  private static PlacementTable withPresentDataDirs(
      PlacementTable table, Collection<DataDir> dataDirs) {
    var next = table;
    for (var dataDir : byName(dataDirs)) {
      var number = next.dataDirNumberOf(dataDir.id());
      next =
          number.isEmpty()
              ? next.withNewDataDir(dataDir)
              : next.withDataDir(
                  number.get(), known -> dataDir.withState(known.state().whenPresent()));
    }
    return next;
  }

  /** Removes the departed data directories that are lost or draining and have no replicas. */
  private static PlacementTable withoutDeparted(PlacementTable table, Set<Integer> departed) {
    var next = table;
    for (var number : departed) {
      if (next.dataDirs().containsKey(number) && next.isDrained(number)) {
        next = next.withoutDataDir(number);
      }
    }
    return next;
  }

  /**
   * Marks a data directory as lost when it has been away for {@code lostAfter} or has a
   * replacement, but only while a majority of the directories is present.
   */
  private PlacementTable withLostDataDirs(PlacementTable table, Map<Integer, Duration> away) {
    if (!isMajorityPresent(table, away.keySet())) {
      return table;
    }
    var next = table;
    for (var dataDir : away.entrySet()) {
      if (dataDir.getValue().compareTo(lostAfter) >= 0
          || hasReplacement(table, dataDir.getKey(), away)) {
        next =
            next.withDataDir(dataDir.getKey(), known -> known.withState(known.state().whenLost()));
      }
    }
    return next;
  }

  /**
   * Whether the node of an absent data directory has returned with an empty one. A directory with
   * replicas is no replacement: nodes that are named after their addresses may swap names.
   */
  private static boolean hasReplacement(
      PlacementTable table, int absent, Map<Integer, Duration> away) {
    // The time stays at zero while any node reaches the directory.
    return !away.get(absent).isZero()
        && table.dataDirs().containsKey(absent)
        && withSameNode(table, absent)
            .anyMatch(other -> !away.containsKey(other) && !hasVoters(table, other));
  }

  /** Whether a data directory has voters, and no lost directory of the same node still has any. */
  public static boolean isFilled(PlacementTable table, String dataDirId) {
    return table
        .dataDirNumberOf(dataDirId)
        .filter(own -> hasVoters(table, own))
        .filter(
            own ->
                withSameNode(table, own)
                    .noneMatch(
                        other ->
                            table.dataDirs().get(other).state().isLost()
                                && hasVoters(table, other)))
        .isPresent();
  }

  private static Stream<Integer> withSameNode(PlacementTable table, int dataDir) {
    var node = table.dataDirs().get(dataDir).node();
    return table.dataDirs().keySet().stream()
        .filter(other -> other != dataDir && table.dataDirs().get(other).node().equals(node));
  }

  private static boolean hasVoters(PlacementTable table, int dataDir) {
    return table.groups().values().stream().anyMatch(voters -> voters.contains(dataDir));
  }

  /**
   * Whether more than half of the data directories that are not lost are present, or of those with
   * replicas. Otherwise three finished jobs beside three storing nodes would look like an outage
   * for good, and no failed node would be replaced.
   */
  public static boolean isMajorityPresent(PlacementTable table, Collection<Integer> absent) {
    var all = table.dataDirs().keySet();
    var withReplicas = all.stream().filter(number -> hasVoters(table, number)).toList();
    return areMostPresent(table, all, absent) || areMostPresent(table, withReplicas, absent);
  }

  private static boolean areMostPresent(
      PlacementTable table, Collection<Integer> numbers, Collection<Integer> absent) {
    var present = numbers.stream().filter(number -> !absent.contains(number)).count();
    var notLost =
        numbers.stream().filter(number -> !table.dataDirs().get(number).state().isLost()).count();
    return 2 * present > notLost;
  }
}
