package io.pekkoraft.internal.cluster.placement.plan;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Decides on which data directories the replicas of Raft groups are created, and which replicas are
 * moved or removed. A data directory is the storage of one node. {@link PlacementRules} and {@link
 * MachinePlanner} create a new planner for each decision, and add the resulting moves to the {@link
 * PlacementTable}.
 *
 * <p>A directory is <em>present</em> while its node is reachable, has opened the directory and has
 * recently reported its status. It is <em>lost</em> if its replicas are to be re-created elsewhere,
 * for example because it has been unreachable for too long. It is <em>draining</em> while it is
 * being emptied so that its node can be removed.
 *
 * <p>The planner looks for moves in this order: remove surplus replicas, replace replicas on lost
 * directories, empty draining directories, add missing replicas, spread each group over the
 * availability zones, and balance the load by capacity. A replica is moved or added only while all
 * directories of its group are present. The exception is the move of a replica off a lost
 * directory.
 *
 * <p>If the event store (the replicated journal) has only one event group (a Raft group that stores
 * the journal's data), the placement group (the Raft group that stores the placement table)
 * <em>follows</em> that group to the same directories. With the library's downing provider, nodes
 * need the placement group's quorum to renew their permission to stay in the Pekko Cluster. If the
 * two groups were on different nodes, the cluster would therefore depend on two different quorums.
 * The nodes of the event group could then lose their cluster membership because the nodes of the
 * placement group have failed.
 */
final class MovePlanner {
  /**
   * Orders the data directories of a group by number, so that the same table always leads to the
   * same moves.
   */
  private static final Comparator<DataDirLoad> BY_NUMBER =
      Comparator.comparingInt(dataDir -> dataDir.number);

  /**
   * The name of the first event group. If there is no other event group, the replicas of the
   * placement group are kept on the same data directories as the replicas of this group.
   */
  private static final String FIRST_GROUP = PlacementTable.groupName(0);

  private final PlacementTable table;

  private final boolean hasOneGroup;

  private final int movesPerNode;

  /**
   * Tests whether the data directory with a given number can run a replica of a given group. A
   * replica of a machine group (a group that runs a state machine of the application) can run only
   * where the application has initialized the group's state machine.
   */
  private final BiPredicate<String, Integer> canRun;

  private final List<Move> movesInProgress;
  private final List<String> groupsToResize;
  private final SortedMap<Integer, DataDirLoad> dataDirs = new TreeMap<>();

  /**
   * The data directories that each group will have once the moves in progress and the planned moves
   * have completed.
   */
  private final SortedMap<String, SortedSet<DataDirLoad>> members = new TreeMap<>();

  /**
   * The groups for which no further move is planned, because they already have a move. A move in
   * {@link #removals} does not put its group into this set.
   */
  private final Set<String> excludedGroups = new HashSet<>();

  /**
   * The moves that remove a replica from a data directory that is not lost, without adding a
   * replica elsewhere. Such a move stays in progress until the group's remaining replicas can form
   * a quorum. If one of those replicas is on a lost directory, a second move may have to replace
   * that replica first, so a removal must not prevent moves off lost directories.
   */
  private final Set<Move> removals = new HashSet<>();

  /**
   * The groups, other than the placement group, that have no known leader. A replica of such a
   * group may be moved only if its data directory is lost.
   */
  private final Set<String> leaderless = new HashSet<>();

  /**
   * The number of the data directory that leads each group; groups without a known leader are
   * omitted.
   */
  private Map<String, Integer> leaders = Map.of();

  /**
   * Creates a planner for the event groups and the placement group. Machine groups are ignored.
   *
   * @param present the numbers of the data directories that are present (see the class comment)
   * @param movesPerNode the maximum number of concurrent moves from or to one directory that is not
   *     lost
   */
  MovePlanner(PlacementTable table, Set<Integer> present, int movesPerNode) {
    this(
        table,
        present,
        movesPerNode,
        group -> !table.isMachineGroup(group),
        (group, dataDir) -> true);
  }

  /**
   * Creates a planner for the machine groups, which run the application's state machines. The
   * planner ignores the replicas and moves of all other groups.
   */
  static MovePlanner ofMachineGroups(
      PlacementTable table, Set<Integer> present, int movesPerNode, MachineHosts hosts) {
    return new MovePlanner(
        table,
        present,
        movesPerNode,
        table::isMachineGroup,
        (group, dataDir) -> hosts.of(group).contains(dataDir));
  }

  private MovePlanner(
      PlacementTable table,
      Set<Integer> present,
      int movesPerNode,
      Predicate<String> isPlanned,
      BiPredicate<String, Integer> canRun) {
    this.table = table;
    this.canRun = canRun;
    table
        .dataDirs()
        .forEach((number, dataDir) ->
            dataDirs.put(number, new DataDirLoad(number, dataDir, present.contains(number))));
    table.groups().keySet().stream()
        .filter(isPlanned)
        .forEach(
            group -> table.groups().get(group).forEach(number -> add(group, dataDirs.get(number))));
    this.movesPerNode = movesPerNode;
    hasOneGroup =
        table.eventGroupCount() == 1
            && members.containsKey(FIRST_GROUP)
            && members.containsKey(PlacementTable.GROUP);
    movesInProgress = table.moves().stream().filter(move -> isPlanned.test(move.group())).toList();
    movesInProgress.forEach(this::apply);
    groupsToResize = members.keySet().stream().filter(group -> surplus(group) != 0).toList();
  }

  /**
   * Restricts new moves to groups that have a leader, because a move in a group without a leader
   * might never complete. Returns this planner.
   *
   * <p>A replica on a lost data directory is moved even if its group has no leader, because a new
   * group that has lost a founding member cannot finish bootstrapping until a move has started to
   * replace that member. Once such a move is in progress, it counts toward {@code movesPerNode}
   * only while the group has a leader, so that it cannot block the moves of other groups forever.
   *
   * @param leaders the number of the directory that leads each group. Groups without a leader are
   *     omitted
   */
  MovePlanner withLeaders(Map<String, Integer> leaders) {
    this.leaders = leaders;
    members.keySet().stream()
        .filter(group -> !group.equals(PlacementTable.GROUP))
        .filter(group -> !leaders.containsKey(group))
        .forEach(leaderless::add);
    movesInProgress.stream()
        .filter(move -> leaderless.contains(move.group()))
        .filter(move -> move.hasSource() && dataDirs.get(move.from()).dataDir.state().isLost())
        .forEach(move -> countMove(move, -1));
    return this;
  }

  private void add(String group, DataDirLoad dataDir) {
    if (members.computeIfAbsent(group, first -> new TreeSet<>(BY_NUMBER)).add(dataDir)) {
      dataDir.groups.add(group);
      countReplica(group, dataDir, 1);
    }
  }

  private void countReplica(String group, DataDirLoad dataDir, int change) {
    if (!group.equals(PlacementTable.GROUP)) {
      dataDir.replicas += change;
    }
  }

  private void apply(Move move) {
    var from = dataDirs.get(move.from());
    if (move.hasSource() && members.get(move.group()).remove(from)) {
      from.groups.remove(move.group());
      countReplica(move.group(), from, -1);
    }
    if (move.hasTarget()) {
      add(move.group(), dataDirs.get(move.to()));
    }
    if (move.hasTarget() || from.dataDir.state().isLost()) {
      excludedGroups.add(move.group());
    } else {
      removals.add(move);
    }
    countMove(move, 1);
  }

  private void countMove(Move move, int change) {
    if (move.hasSource()) {
      dataDirs.get(move.from()).moves += change;
    }
    if (move.hasTarget()) {
      dataDirs.get(move.to()).moves += change;
    }
  }

  /**
   * Chooses the data directories for the founding members of a new group, and returns their
   * numbers. Returns fewer than {@code replicas} numbers if too few directories can accept a
   * replica.
   */
  SortedSet<Integer> foundersOf(String group, int replicas) {
    var founders = new TreeSet<Integer>();
    while (founders.size() < replicas) {
      var target = bestTarget(group, members.getOrDefault(group, Collections.emptySortedSet()));
      if (target.isEmpty()) {
        break;
      }
      add(group, target.get());
      founders.add(target.get().number);
    }
    return founders;
  }

  /**
   * Returns the moves to start now, in addition to the moves that are already in the placement
   * table.
   */
  List<Move> next() {
    var moves = new ArrayList<Move>();
    for (var move = nextMove(); move.isPresent(); move = nextMove()) {
      apply(move.get());
      moves.add(move.get());
    }
    return moves;
  }

  private Optional<Move> nextMove() {
    return resize(this::shrink)
        .or(() -> moveOffDataDirs(DataDirState::isLost))
        .or(() -> moveOffDataDirs(DataDirState.DRAINING::equals))
        .or(() -> resize(this::grow))
        .or(this::spreadOverZones)
        .or(this::balance)
        .or(this::follow);
  }

  private boolean follows(String group) {
    return hasOneGroup && group.equals(PlacementTable.GROUP);
  }

  /**
   * Returns true if the store has only one event group, and the given data directory has no replica
   * of the counterpart of {@code group}. The single event group and the placement group are each
   * other's counterparts, and should be on the same directories.
   */
  private boolean isApart(String group, DataDirLoad dataDir) {
    return hasOneGroup
        && !dataDir.groups.contains(follows(group) ? FIRST_GROUP : PlacementTable.GROUP);
  }

  /**
   * If the store has only one event group, plans a move that takes a replica of the placement group
   * from a data directory without that event group to a directory with it. Returns empty if no such
   * move is needed or possible.
   */
  private Optional<Move> follow() {
    var group = PlacementTable.GROUP;
    if (!follows(group)) {
      return Optional.empty();
    }
    return members.get(group).stream()
        .filter(from -> isApart(group, from) && !isBusy(from) && canMove(group, from))
        .flatMap(from ->
            members.get(FIRST_GROUP).stream()
                .filter(to -> canTake(group, to) && !isBusy(to))
                .map(to -> move(group, from, to)))
        .findFirst();
  }

  private Optional<Move> resize(Function<String, Optional<Move>> plan) {
    return groupsToResize.stream().map(plan).flatMap(Optional::stream).findFirst();
  }

  /**
   * Returns by how many replicas a group exceeds its required number of replicas. The result is
   * negative if the group has too few.
   */
  private int surplus(String group) {
    return table.replicas() == 0 ? 0 : members.get(group).size() - table.replicasOf(group);
  }

  private Optional<Move> grow(String group) {
    return surplus(group) < 0 && isIdle(group) && isComplete(group)
        ? bestTarget(group, members.get(group))
            .filter(to -> !isBusy(to))
            .map(to -> Move.adding(group, to.number))
        : Optional.empty();
  }

  /**
   * If the group has too many replicas and a removal can start now, plans the removal of the
   * replica that the group needs least. A replica on a data directory that is lost or not present
   * is always chosen before a replica on any other directory.
   */
  private Optional<Move> shrink(String group) {
    if (surplus(group) <= 0) {
      return Optional.empty();
    }
    var from =
        Collections.max(
            members.get(group),
            Comparator.comparing((DataDirLoad dataDir) -> dataDir.dataDir.state().isLost())
                .thenComparing(dataDir -> !dataDir.isPresent)
                .thenComparing(dataDir -> !dataDir.canReceive())
                .thenComparing(dataDir -> dataDir.countInZone(members.get(group)))
                .thenComparing(dataDir -> isApart(group, dataDir))
                .thenComparing(DataDirLoad::compareLoad)
                .thenComparing(dataDir -> !leads(dataDir, group)));
    var canBegin =
        from.dataDir.state().isLost()
            ? !excludedGroups.contains(group)
            : isIdle(group) && !isBusy(from);
    return canBegin ? Optional.of(Move.removing(group, from.number)) : Optional.empty();
  }

  /**
   * Returns true if the number of moves from or to a data directory, as counted in {@link
   * DataDirLoad#moves}, has reached the limit {@code movesPerNode}.
   */
  private boolean isBusy(DataDirLoad dataDir) {
    return dataDir.moves >= movesPerNode;
  }

  private boolean canMove(String group, DataDirLoad from) {
    return from.dataDir.state().isLost()
        ? !excludedGroups.contains(group)
        : surplus(group) <= 0 && isIdle(group) && isComplete(group);
  }

  /**
   * Returns true if a group is not marked as {@link #leaderless} and has no move in progress or
   * planned.
   *
   * <p>If the placement group follows a single event group (see the class comment), the placement
   * group is also not idle while that event group has a move. Copying the event group's data takes
   * a long time, whereas the placement group is small. Moving the placement group's replica last
   * therefore shortens the period in which the two groups have different voters.
   */
  private boolean isIdle(String group) {
    return !leaderless.contains(group)
        && !hasMove(group)
        && !(follows(group) && hasMove(FIRST_GROUP));
  }

  private boolean hasMove(String group) {
    return excludedGroups.contains(group)
        || removals.stream().anyMatch(move -> move.group().equals(group));
  }

  private boolean isComplete(String group) {
    return members.get(group).stream().allMatch(dataDir -> dataDir.isPresent);
  }

  private static Move move(String group, DataDirLoad from, DataDirLoad to) {
    return new Move(group, from.number, to.number);
  }

  private Optional<Move> moveOffDataDirs(Predicate<DataDirState> mustLeave) {
    return dataDirs.values().stream()
        .filter(from -> mustLeave.test(from.dataDir.state()))
        .filter(from -> from.dataDir.state().isLost() || !isBusy(from))
        .flatMap(from -> firstMoveAway(from).stream())
        .findFirst();
  }

  /**
   * Plans the next move of a replica off the given data directory, or returns empty if no replica
   * can move now. Replicas that do not lead their groups are normally moved first. When several
   * directories are draining, a leader then rarely has to transfer its leadership to a replica that
   * must also move.
   */
  private Optional<Move> firstMoveAway(DataDirLoad from) {
    return from.groups.stream()
        .sorted(Comparator.comparing(this::follows).thenComparing(group -> leads(from, group)))
        .flatMap(group -> moveAway(group, from).stream())
        .findFirst();
  }

  private boolean leads(DataDirLoad dataDir, String group) {
    return Objects.equals(leaders.get(group), dataDir.number);
  }

  /**
   * Plans the move of a group's replica from {@code from} to the best target. Returns empty if the
   * replica may not move now, if there is no target, or if the target has reached its limit of
   * concurrent moves.
   */
  private Optional<Move> moveAway(String group, DataDirLoad from) {
    return canMove(group, from)
        ? bestTarget(group, otherDataDirs(group, from))
            .filter(to -> !isBusy(to))
            .map(to -> move(group, from, to))
        : Optional.empty();
  }

  private Optional<Move> spreadOverZones() {
    return members.keySet().stream()
        .filter(group -> !follows(group))
        .flatMap(group ->
            members.get(group).stream().flatMap(from -> moveOutOfZone(group, from).stream()))
        .findFirst();
  }

  /**
   * Plans the move of a replica out of a zone that has other replicas of the same group. Returns
   * empty if the replica cannot move now, or if the move would not spread the group better over the
   * zones.
   */
  private Optional<Move> moveOutOfZone(String group, DataDirLoad from) {
    var inZone = from.countInZone(members.get(group));
    return inZone > 0 && !isBusy(from)
        ? moveAway(group, from)
            .filter(
                move -> dataDirs.get(move.to()).countInZone(otherDataDirs(group, from)) < inZone)
        : Optional.empty();
  }

  /**
   * Plans the move of a replica from the fullest data directory to the emptiest directory. If that
   * is not possible, tries the next emptiest targets, and then the next fullest sources. Returns
   * empty if no possible move would improve the balance.
   */
  private Optional<Move> balance() {
    var byLoad =
        dataDirs.values().stream()
            .filter(DataDirLoad::canReceive)
            .sorted(DataDirLoad::compareLoad)
            .toList();
    for (var last = byLoad.size() - 1; last > 0; last--) {
      var from = byLoad.get(last);
      for (var to : byLoad) {
        // Try all targets, not only the emptiest. One more replica may overload a data directory
        // with a small capacity, while a fuller directory with a larger capacity can still take it.
        if (from.exceedsLoadAfterAdding(to) && !isBusy(from) && !isBusy(to)) {
          var group = groupToMove(from, to);
          if (group.isPresent()) {
            return Optional.of(move(group.get(), from, to));
          }
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Chooses a group whose replica can move from {@code from} to {@code to} to balance the load, or
   * returns empty if no group is suitable. Groups that {@code from} does not lead are preferred,
   * because their moves need no leadership transfer.
   */
  private Optional<String> groupToMove(DataDirLoad from, DataDirLoad to) {
    return from.groups.stream()
        .filter(group -> !group.equals(PlacementTable.GROUP) && !to.groups.contains(group))
        .filter(group -> canRun.test(group, to.number))
        .filter(group ->
            to.countInZone(otherDataDirs(group, from)) <= from.countInZone(members.get(group)))
        .filter(group -> canMove(group, from))
        .min(Comparator.comparing(group -> leads(from, group)));
  }

  /**
   * Returns the best data directory for one more replica of a group whose remaining replicas are on
   * {@code others}, or empty if no directory can accept the replica. Spreading the group over the
   * zones takes priority over balancing the load.
   */
  private Optional<DataDirLoad> bestTarget(String group, Collection<DataDirLoad> others) {
    return dataDirs.values().stream()
        .filter(dataDir -> canTake(group, dataDir))
        .min(
            Comparator.comparing((DataDirLoad dataDir) -> dataDir.countInZone(others))
                .thenComparing(dataDir -> isApart(group, dataDir))
                .thenComparing(this::isBusy)
                .thenComparing(DataDirLoad::compareLoad)
                .thenComparing(dataDir -> tieBreaker(group, dataDir.number)));
  }

  private boolean canTake(String group, DataDirLoad dataDir) {
    return dataDir.canReceive()
        && canRun.test(group, dataDir.number)
        && !dataDir.groups.contains(group)
        && !removals.contains(Move.removing(group, dataDir.number));
  }

  /**
   * Returns a number that ranks otherwise equal data directories in a different order for each
   * group, using Fibonacci hashing. With the same order for all groups, the directories would form
   * fixed sets that hold replicas of the same groups. If one directory failed, only the other
   * directories of its set could take over the groups that it led.
   */
  private static int tieBreaker(String group, int dataDir) {
    return (group.hashCode() + dataDir) * 0x9E3779B9 >>> 8;
  }

  private Collection<DataDirLoad> otherDataDirs(String group, DataDirLoad dataDir) {
    var others = new TreeSet<>(members.get(group));
    others.remove(dataDir);
    return others;
  }
}
