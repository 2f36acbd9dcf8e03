package io.pekkoraft.internal.cluster.placement.plan;

import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans leadership transfers, so that each data directory (the storage of one node) leads a number
 * of Raft groups that is proportional to its capacity, which is a configured weight. Elections
 * alone can leave most leaders on a few nodes, for example after a restart. The placement driver,
 * the actor that moves replicas and leaders between nodes, creates a new planner each time it
 * plans. The {@link PlacementTable} numbers the directories and lists their replicas.
 *
 * <p>Leadership can only be transferred to a directory that has a replica of the group, so the
 * planner may need a <em>chain</em> of transfers. For example, if A leads too many groups and C too
 * few, but C has no replica of any group that A leads, then A transfers one group to B, and B
 * transfers another group to C.
 *
 * <p>The leaders of the event groups, which store the journal's data, are balanced first, as if
 * there were no machine groups. The leaders of the machine groups, which run the application's own
 * state machines, are then used to even out the remaining differences.
 */
public final class LeaderPlanner {
  /**
   * The maximum number of leadership transfers that the placement driver plans at a time, unless a
   * single chain of transfers is longer. The number is limited because each transfer briefly delays
   * the commands of its group.
   */
  public static final int MAX_TRANSFERS_PER_ROUND = 4;

  private final PlacementTable table;
  private final Set<Integer> readyDataDirs;

  private final Map<String, Integer> leaders;

  /**
   * The groups for which no leadership transfer is planned. These are the groups with a replica
   * move in progress. Before {@link #next} balances the machine groups, it also adds the groups
   * that have a known leader and are not machine groups.
   */
  private final Set<String> excludedGroups;

  /**
   * The number of groups that each data directory leads, by directory number. Contains only the
   * directories that are eligible to lead.
   */
  private final Map<Integer, Integer> leaderCounts = new TreeMap<>();

  public record Transfer(String group, int to) {}

  /**
   * Creates a planner for the current distribution of leaders.
   *
   * @param readyDataDirs the numbers of the data directories that are considered ready to lead
   *     groups, normally because their nodes have been reachable for long enough
   * @param leaders the number of the directory that leads each group. Groups without a known leader
   *     are omitted
   */
  public LeaderPlanner(
      PlacementTable table, Set<Integer> readyDataDirs, Map<String, Integer> leaders) {
    this.table = table;
    this.readyDataDirs = readyDataDirs;
    this.leaders = new TreeMap<>(leaders);
    // Ignore the leaders of groups that are not in the table. Each node reports which groups it
    // leads, and that information may be older or newer than the table.
    this.leaders.keySet().removeIf(group -> !table.groups().containsKey(group));
    this.excludedGroups =
        table.moves().stream().map(Move::group).collect(Collectors.toCollection(HashSet::new));
    table.dataDirs().keySet().stream()
        .filter(this::canLead)
        .forEach(dataDir -> leaderCounts.put(dataDir, 0));
    this.leaders
        .values()
        .forEach(dataDir -> leaderCounts.computeIfPresent(dataDir, (same, count) -> count + 1));
  }

  /**
   * Returns the numbers of the data directories to which leadership should be transferred if the
   * replica that {@code move} takes away is the leader of its group. The directory that leads the
   * fewest groups relative to its capacity comes first, because a transfer to a more loaded
   * directory could soon need another transfer to restore the balance.
   */
  public List<Integer> successorsFor(Move move) {
    return table.groups().get(move.group()).stream()
        .filter(dataDir -> dataDir != move.from() && leaderCounts.containsKey(dataDir))
        .sorted(Comparator.comparing(this::load))
        .toList();
  }

  /**
   * Returns true if the given peer is healthy enough to be the target of a planned leadership
   * transfer. An even distribution does not justify a transfer to a peer that is lagging, has a
   * full disk or has lost data. Nor does it justify a transfer to a node on which an actor from
   * {@code RaftGroup.spawnWhileLeader}, which runs beside the group's leader, keeps failing.
   */
  public static boolean canTakeOver(Explanation peer) {
    return peer.status()
            .filter(
                it -> it.isVoter() && it.hasCaughtUp() && !it.diskFull() && it.dataLoss().isEmpty())
            .isPresent()
        && peer.problems().stream().noneMatch(it -> it.kind() == Problem.Kind.LEADER_ACTOR_FAILING);
  }

  private boolean canLead(int dataDir) {
    return readyDataDirs.contains(dataDir)
        && table.dataDirs().get(dataDir).state() == DataDirState.UP;
  }

  /**
   * Returns the transfers to make next, or an empty list if the planner finds no transfer that
   * would improve the distribution.
   *
   * @param max the maximum number of transfers. The first chain of transfers is returned in full
   *     even if it is longer
   * @param refused earlier transfers that have failed, or whose targets did not pass {@link
   *     #canTakeOver}. The planner chooses other groups or targets instead. While this set is not
   *     empty, the planner plans no chain of more than one transfer. The reason is that one
   *     transfer of a chain could keep failing, and the rest of the chain would then only move
   *     leaders back and forth
   */
  public List<Transfer> next(int max, Set<Transfer> refused) {
    var ofEventGroups = new TreeMap<>(leaders);
    ofEventGroups.keySet().removeIf(table::isMachineGroup);
    var transfers = new LeaderPlanner(table, readyDataDirs, ofEventGroups).transfers(max, refused);
    excludedGroups.addAll(ofEventGroups.keySet());
    return transfers.isEmpty() && !table.machines().isEmpty() ? transfers(max, refused) : transfers;
  }

  private List<Transfer> transfers(int max, Set<Transfer> refused) {
    var transfers = new ArrayList<Transfer>();
    for (var chain = nextChain(refused); !chain.isEmpty(); chain = nextChain(refused)) {
      if (transfers.size() + chain.size() > max && !transfers.isEmpty()) {
        break;
      }
      for (var transfer : chain) {
        leaderCounts.merge(leaders.get(transfer.group()), -1, Integer::sum);
        leaderCounts.merge(transfer.to(), 1, Integer::sum);
        leaders.put(transfer.group(), transfer.to());
        transfers.add(transfer);
      }
    }
    return transfers;
  }

  private Stream<Integer> dataDirsByLoadDescending() {
    return leaderCounts.keySet().stream().sorted(Comparator.comparing(this::load).reversed());
  }

  /**
   * Returns a chain of transfers that improves the balance, or an empty list if the planner finds
   * no such chain. The most loaded data directories are tried first as the start of the chain.
   * After the transfers, the directory at the start leads one group fewer, and the directory at the
   * end leads one group more. The list is in reverse order, beginning with the transfer to the
   * directory at the end.
   */
  private List<Transfer> nextChain(Set<Transfer> refused) {
    return dataDirsByLoadDescending()
        .map(from -> chainFrom(from, refused))
        .flatMap(Optional::stream)
        .findFirst()
        .orElse(List.of());
  }

  /** The number of groups that a data directory leads, relative to its capacity. */
  private double load(int dataDir) {
    return (double) leaderCounts.get(dataDir) / capacity(dataDir);
  }

  private int capacity(int dataDir) {
    return table.dataDirs().get(dataDir).capacity();
  }

  /**
   * Searches breadth-first for the shortest chain of transfers from {@code from} to a data
   * directory whose load, with one more leader, would still be below the current load of {@code
   * from}. Returns empty if the search finds no such chain.
   */
  private Optional<List<Transfer>> chainFrom(int from, Set<Transfer> refused) {
    var reachedBy = new HashMap<Integer, Transfer>();
    var frontier = Set.of(from);
    while (!frontier.isEmpty()) {
      var to =
          frontier.stream()
              .filter(dataDir -> exceedsLoadAfterAdding(from, dataDir))
              .min(Comparator.comparing(this::load));
      if (to.isPresent()) {
        return Optional.of(chain(from, to.get(), reachedBy));
      }
      var mayExtend = refused.isEmpty() || reachedBy.isEmpty();
      frontier = mayExtend ? nextFrontier(from, frontier, reachedBy, refused) : Set.of();
    }
    return Optional.empty();
  }

  /**
   * Performs one step of the breadth-first search. Returns the data directories that the search has
   * not reached yet and to which any of {@code dataDirs} can transfer a leadership, and records
   * those transfers in {@code reachedBy}.
   */
  private Set<Integer> nextFrontier(
      int from, Set<Integer> dataDirs, Map<Integer, Transfer> reachedBy, Set<Transfer> refused) {
    var next = new TreeSet<Integer>();
    leaders.forEach((group, leader) -> {
      if (dataDirs.contains(leader) && !excludedGroups.contains(group)) {
        for (var other : table.groups().get(group)) {
          if (other != from
              && leaderCounts.containsKey(other)
              && !reachedBy.containsKey(other)
              && !refused.contains(new Transfer(group, other))) {
            reachedBy.put(other, new Transfer(group, other));
            next.add(other);
          }
        }
      }
    });
    return next;
  }

  /**
   * Whether {@code from} leads more groups, relative to its capacity, than {@code to} would after
   * gaining one more leader.
   */
  private boolean exceedsLoadAfterAdding(int from, int to) {
    return (long) leaderCounts.get(from) * capacity(to)
        > (leaderCounts.get(to) + 1L) * capacity(from);
  }

  private List<Transfer> chain(int from, int to, Map<Integer, Transfer> reachedBy) {
    var chain = new ArrayList<Transfer>();
    for (var dataDir = to; dataDir != from; ) {
      var transfer = reachedBy.get(dataDir);
      chain.add(transfer);
      dataDir = leaders.get(transfer.group());
    }
    return chain;
  }
}
