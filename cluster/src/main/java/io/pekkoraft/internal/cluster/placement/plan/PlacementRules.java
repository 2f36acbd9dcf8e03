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
 * Computes the next version of the {@link PlacementTable} from the observed state of the cluster.
 * The rules decide which data directories (the storage of one node each) the table contains, and
 * which replicas of Raft groups have to move. They have no side effects: the placement driver, an
 * actor on the leader of the group that stores the table, calls {@link #next} periodically, stores
 * the result and carries out the moves.
 *
 * <p>A data directory is <em>present</em> while its node is reachable, has opened the directory and
 * has reported recently. Otherwise the directory is <em>away</em>. For example, when a node
 * crashes, its directory is away, but its replicas stay assigned to it, because the node may just
 * be restarting. After {@code lostAfter}, the directory is normally marked as <em>lost</em>, and
 * moves are planned that re-create its replicas on other nodes. A directory is <em>draining</em>
 * while its replicas are being moved away so that its node can be removed. A draining or lost
 * directory is <em>drained</em> once it has no replicas left.
 *
 * @param lostAfter how long a directory may be away before its replicas are re-created on other
 *     directories
 * @param movesPerNode the maximum number of concurrent moves from or to one directory that is not
 *     lost ({@link MovePlanner#withLeaders} describes an exception). The moves of groups that run
 *     the application's own state machines are counted separately (see {@link MachinePlanner})
 */
public record PlacementRules(Duration lostAfter, int movesPerNode) {
  /** The maximum number of replicas of a group. */
  public static final int MAX_REPLICAS = 9;

  /**
   * The state of the cluster, as the placement driver observes it.
   *
   * @param dataDirs the data directories that are present, which means that their nodes are
   *     reachable, have opened them and are reporting
   * @param away how long each directory that is not present has been away, by directory number. The
   *     time stays at zero while another node can reach the directory, or while no {@linkplain
   *     PlacementRules#isMajorityPresent majority is present}
   * @param departed the numbers of the directories that can be removed from the table once they are
   *     drained. A directory is normally listed if it is away and lost, if it has been away for a
   *     few seconds and its node has left the cluster, or if its node has restarted since the
   *     directory was drained. In the last case, the restart puts the directory back into use: it
   *     is removed, and then added again as a new directory that can receive replicas
   * @param leaders the number of the directory that leads each group. Groups without a known leader
   *     and the group that stores the table are omitted
   * @param machines the state machines that the application has initialized on the nodes of the
   *     present directories
   */
  public record Observation(
      Collection<DataDir> dataDirs,
      Map<Integer, Duration> away,
      Set<Integer> departed,
      Map<String, Integer> leaders,
      MachineHosts machines) {

    /** Creates an observation that lists no initialized state machines of the application. */
    public Observation(
        Collection<DataDir> dataDirs,
        Map<Integer, Duration> away,
        Set<Integer> departed,
        Map<String, Integer> leaders) {
      this(dataDirs, away, departed, leaders, MachineHosts.NONE);
    }
  }

  /**
   * Creates the first placement table of a new cluster, and distributes the placement group (the
   * Raft group that stores the table) and the event groups over the given data directories.
   *
   * @param dataDirs the initial data directories, of which there must be at least {@code replicas}
   * @param groups the number of event groups, which are the Raft groups that store the journal's
   *     data
   * @param replicas the number of replicas of each event group. The placement group may get more
   *     (see {@link PlacementTable#replicasOf})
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
   * Returns a table with a new value for the number of replicas that each group should have. The
   * replicas are added or removed later, by moves.
   *
   * @param present the numbers of the data directories that are present (see the class comment)
   * @throws IllegalArgumentException if the number is out of range. If the number differs from the
   *     current one, the exception is also thrown if too few data directories are available for
   *     that many replicas, or if a group has no reachable quorum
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
          "The number of replicas can't be changed, because these groups have no reachable quorum: "
              + withoutQuorum
              + ". Nothing was changed. Start the nodes that are down, or see `pekko-raft"
              + " recover`.");
    }
    return table.withReplicas(replicas);
  }

  /**
   * Returns the next placement table, which is equal to {@code table} if nothing has to change.
   * This method does not increment the version, so the caller must do that.
   */
  public PlacementTable next(PlacementTable table, Observation observation) {
    // Ignore the data directories that an operator has permanently given up in a loss-of-quorum
    // recovery (see QuorumRecovery). If the node of such a directory returns, it may report the
    // directory as present until it learns of the recovery.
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

  /**
   * Returns a table with an additional machine group (a group that runs a state machine of the
   * application) that is being restored from a backup. Unlike a new machine group, which starts
   * with one member, a restored group is bootstrapped on all its replicas at once and is
   * immediately marked as serving, which means that it may receive requests.
   */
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
   * Returns the numbers that the placement table has assigned to the given data directories.
   * Directories that are not in the table are omitted.
   */
  public static Set<Integer> dataDirNumbers(PlacementTable table, Collection<DataDir> present) {
    return present.stream()
        .flatMap(dataDir -> table.dataDirNumberOf(dataDir.id()).stream())
        .collect(Collectors.toSet());
  }

  /**
   * Returns the numbers in {@code present} whose data directories may receive replicas, that is,
   * are neither draining nor lost.
   */
  static Set<Integer> storing(PlacementTable table, Set<Integer> present) {
    return present.stream()
        .filter(number -> table.dataDirs().get(number).state() == DataDirState.UP)
        .collect(Collectors.toSet());
  }

  /**
   * Returns an explanation for operators, in full sentences, of why a data directory has no
   * replica. Returns empty if the directory is draining, lost or not present. The result is also
   * empty if the directory has, or is receiving, a replica of any group other than the placement
   * group.
   */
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
              + " more groups: see docs/operations/deployment.md.");
    }
    return Optional.of(
        table.paused() || !present.containsAll(up)
            ? "Replica moves are paused or some nodes are down, which can prevent replicas from"
                + " moving to it."
            : "Given the zones and capacities of the nodes, no replica has had to move to it.");
  }

  /**
   * Returns true if the placement of replicas has settled: no move is in progress, the table lists
   * all present data directories, all groups have the required number of replicas on directories
   * that are present and neither draining nor lost, and no move can be planned for an event group
   * or for the placement group.
   *
   * @param presentIds the ids of the data directories that are present (see the class comment),
   *     including directories that are not in the table yet
   * @param leaders the number of the directory that leads each group. Groups without a leader are
   *     omitted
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
            .allMatch(dataDir ->
                dataDir.getValue().state() == DataDirState.UP
                    && presentNumbers.contains(dataDir.getKey()))
        && new MovePlanner(table, presentNumbers, 1).withLeaders(leaders).next().isEmpty();
  }

  /**
   * Returns true if the {@link LeaderPlanner} finds no leadership transfer that would spread the
   * leaders more evenly over the data directories. The leader of the placement group is ignored.
   *
   * @param leaders the number of the data directory that leads each group. Groups without a leader
   *     are omitted
   */
  public static boolean areLeadersBalanced(PlacementTable table, Map<String, Integer> leaders) {
    var movableLeaders = new HashMap<>(leaders);
    movableLeaders.remove(PlacementTable.GROUP);

    return new LeaderPlanner(table, table.dataDirs().keySet(), movableLeaders)
        .next(1, Set.of())
        .isEmpty();
  }

  /**
   * Sorts data directories by node name, which is the order in which new directories are assigned
   * their numbers.
   */
  private static List<DataDir> byName(Collection<DataDir> dataDirs) {
    return dataDirs.stream().sorted(Comparator.comparing(DataDir::node)).toList();
  }

  /**
   * Adds the present data directories that are not in the table yet, and updates the entries of the
   * known directories. A lost directory that has returned can hold replicas again, unless it was
   * draining when it was lost, in which case it continues to drain.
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

  /**
   * Removes those data directories in {@link Observation#departed} that are lost or draining and
   * have no replicas.
   */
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
   * Marks a data directory as lost if it has been away for {@code lostAfter}, or if its node has
   * returned with an empty directory. No directory is marked unless {@linkplain #isMajorityPresent
   * a majority is present}, so that a wide outage does not cause directories to be declared lost.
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
   * Returns true if the data directory {@code absent} has an away time above zero, and its node has
   * returned with a different, empty directory, for example after its disk was replaced. A node is
   * recognized by its name. A directory that has replicas does not count as a replacement, because
   * the default name of a node is its address, and another existing node may have restarted at that
   * address.
   */
  private static boolean hasReplacement(
      PlacementTable table, int absent, Map<Integer, Duration> away) {
    // Require an away time above zero. ClusterObserver keeps that time at zero while another node
    // reports that it can reach the directory. The directory may then still be in use and only
    // appear to be away, for example because the driver's connection to it has failed. It therefore
    // does not count as replaced.
    return !away.get(absent).isZero()
        && table.dataDirs().containsKey(absent)
        && withSameNode(table, absent)
            .anyMatch(other -> !away.containsKey(other) && !hasVoters(table, other));
  }

  /**
   * Returns true if the data directory with the given id has received its replicas. That is the
   * case if the directory holds a voter of at least one group, and no lost directory of the same
   * node still holds a voter.
   */
  public static boolean isFilled(PlacementTable table, String dataDirId) {
    return table
        .dataDirNumberOf(dataDirId)
        .filter(own -> hasVoters(table, own))
        .filter(own ->
            withSameNode(table, own)
                .noneMatch(other ->
                    table.dataDirs().get(other).state().isLost() && hasVoters(table, other)))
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
   * Returns true if more than half of all data directories are present, or more than half of the
   * directories that have replicas. Lost directories do not count toward either total.
   *
   * <p>Counting only the directories that have replicas covers nodes that joined briefly, such as
   * batch jobs, and left a directory without replicas in the table. Otherwise, three such
   * directories next to three running nodes would look like a permanent outage. No failed node
   * would then ever be replaced automatically, because these rules mark directories as lost only
   * while a majority is present.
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
