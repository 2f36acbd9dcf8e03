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
 * Decides on which data directories replicas are created, and which ones are moved or removed.
 * Unless its directory is lost, a replica is moved or added only while all directories of its group
 * are present.
 *
 * <p>If the store has one group, the placement group follows it to the same directories. Otherwise
 * the cluster would depend on two quorums, and could lose the members that have its data.
 */
final class MovePlanner {
  /**
   * The order of the data directories in a group, so that the same table always leads to the same
   * moves.
   */
  private static final Comparator<DataDirLoad> BY_NUMBER =
      Comparator.comparingInt(dataDir -> dataDir.number);

  /** The placement group follows this group, if there is no other. */
  private static final String FIRST_GROUP = PlacementTable.groupName(0);

  private final PlacementTable table;

  private final boolean hasOneGroup;

  private final int movesPerNode;

  /** Whether a data directory can run a replica of a group. */
  private final BiPredicate<String, Integer> canRun;

  private final List<Move> movesInProgress;
  private final List<String> groupsToResize;
  private final SortedMap<Integer, DataDirLoad> dataDirs = new TreeMap<>();

  /** The data directories of each group after the planned moves. */
  private final SortedMap<String, SortedSet<DataDirLoad>> members = new TreeMap<>();

  /** The groups for which no further move is planned, because they already have one. */
  private final Set<String> excludedGroups = new HashSet<>();

  /**
   * The moves that remove a replica. Such a move waits while it would leave no quorum, so it must
   * not keep its group from giving up lost replicas.
   */
  private final Set<Move> removals = new HashSet<>();

  /** Groups without a leader. Their replicas may be moved only away from lost data directories. */
  private final Set<String> leaderless = new HashSet<>();

  /**
   * The number of the data directory that leads each group; groups without a known leader are
   * omitted.
   */
  private Map<String, Integer> leaders = Map.of();

  /**
   * Plans the event groups and the placement group.
   *
   * @param present the numbers of the data directories that are present
   * @param movesPerNode the maximum number of concurrent moves from or to one directory
   */
  MovePlanner(PlacementTable table, Set<Integer> present, int movesPerNode) {
    this(
        table,
        present,
        movesPerNode,
        group -> !table.isMachineGroup(group),
        (group, dataDir) -> true);
  }

  /** Plans the machine groups, as if the data directories had no other replicas. */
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
        .forEach(
            (number, dataDir) ->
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
   * Restricts moves to groups that have a leader. The move of a group without a leader might never
   * end.
   *
   * <p>A replica on a lost data directory is moved even without a leader. The reason is that a new
   * group with a lost founder can't form until a move replaces that founder. Until the group has a
   * leader, such a move does not count towards {@code movesPerNode}.
   *
   * @param leaders the number of the directory that leads each group, if the group has a leader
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
   * Chooses the data directories of a new group. Returns fewer than {@code replicas} if no more can
   * take one.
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

  /** The moves to begin in addition to those in the table. */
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

  /** Whether a replica of the group on this directory would be apart from the only other group. */
  private boolean isApart(String group, DataDirLoad dataDir) {
    return hasOneGroup
        && !dataDir.groups.contains(follows(group) ? FIRST_GROUP : PlacementTable.GROUP);
  }

  /** Moves a replica of the placement group to a directory of the only other group. */
  private Optional<Move> follow() {
    var group = PlacementTable.GROUP;
    if (!follows(group)) {
      return Optional.empty();
    }
    return members.get(group).stream()
        .filter(from -> isApart(group, from) && !isBusy(from) && canMove(group, from))
        .flatMap(
            from ->
                members.get(FIRST_GROUP).stream()
                    .filter(to -> canTake(group, to) && !isBusy(to))
                    .map(to -> move(group, from, to)))
        .findFirst();
  }

  private Optional<Move> resize(Function<String, Optional<Move>> plan) {
    return groupsToResize.stream().map(plan).flatMap(Optional::stream).findFirst();
  }

  /** How many replicas a group has too many; negative if it has too few. */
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

  /** Removes the replica that the group needs least: never a present one before an absent one. */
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

  /** Whether a data directory has the maximum number of moves in progress. */
  private boolean isBusy(DataDirLoad dataDir) {
    return dataDir.moves >= movesPerNode;
  }

  private boolean canMove(String group, DataDirLoad from) {
    return from.dataDir.state().isLost()
        ? !excludedGroups.contains(group)
        : surplus(group) <= 0 && isIdle(group) && isComplete(group);
  }

  /**
   * Whether a group has a leader, and no move. A following placement group also waits for the other
   * group's move, whose copy takes long: their voters then differ only briefly.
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
   * Moves followers before leaders. If several data directories drain, a leader then rarely has to
   * choose a successor that must leave too.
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
   * The move of a replica to its best target; empty if the group can't move, there is no target, or
   * the target has reached its limit of moves.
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
        .flatMap(
            group ->
                members.get(group).stream().flatMap(from -> moveOutOfZone(group, from).stream()))
        .findFirst();
  }

  /** Moves a replica out of a zone that has other replicas of the group. */
  private Optional<Move> moveOutOfZone(String group, DataDirLoad from) {
    var inZone = from.countInZone(members.get(group));
    return inZone > 0 && !isBusy(from)
        ? moveAway(group, from)
            .filter(
                move -> dataDirs.get(move.to()).countInZone(otherDataDirs(group, from)) < inZone)
        : Optional.empty();
  }

  /**
   * Moves a replica from the fullest data directory to the emptiest one. If that is not possible,
   * tries the next emptiest targets, and then the next fullest sources.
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
        // Try all targets: one more replica may overfill a small data directory, while a larger
        // one later in the order still has capacity.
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
   * A group that can move from {@code from} to {@code to}. Groups that {@code from} does not lead
   * are preferred, because their moves need no leadership transfer.
   */
  private Optional<String> groupToMove(DataDirLoad from, DataDirLoad to) {
    return from.groups.stream()
        .filter(group -> !group.equals(PlacementTable.GROUP) && !to.groups.contains(group))
        .filter(group -> canRun.test(group, to.number))
        .filter(
            group ->
                to.countInZone(otherDataDirs(group, from)) <= from.countInZone(members.get(group)))
        .filter(group -> canMove(group, from))
        .min(Comparator.comparing(group -> leads(from, group)));
  }

  /**
   * The best data directory for one more replica of a group whose remaining replicas are on {@code
   * others}.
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
   * A different order of the data directories for each group, by Fibonacci hashing. With a single
   * order, the same few directories would share all of their groups. If one of these directories
   * failed, the others would have to take over all of its leaders.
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
