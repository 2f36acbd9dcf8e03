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
 * Plans leadership transfers, so that the data directories lead groups in proportion to their
 * capacity. Leadership may move along a chain of directories, each of which shares a group with the
 * next.
 *
 * <p>The leaders of the event groups are spread as if there were no machine groups. Those of the
 * machine groups then fill the gaps.
 */
public final class LeaderPlanner {
  /**
   * Limits leadership transfers, because each transfer briefly delays the commands of its group.
   */
  public static final int MAX_TRANSFERS_PER_ROUND = 4;

  private final PlacementTable table;
  private final Set<Integer> readyDataDirs;

  private final Map<String, Integer> leaders;

  /** The groups whose leadership is not transferred, because a replica is moving. */
  private final Set<String> excludedGroups;

  /**
   * The number of groups that each data directory leads; contains only the directories that can
   * lead.
   */
  private final Map<Integer, Integer> leaderCounts = new TreeMap<>();

  public record Transfer(String group, int to) {}

  /**
   * @param readyDataDirs the data directories that have been present for long enough to lead
   * @param leaders the directory that leads each group; groups without a known leader are omitted
   */
  public LeaderPlanner(
      PlacementTable table, Set<Integer> readyDataDirs, Map<String, Integer> leaders) {
    this.table = table;
    this.readyDataDirs = readyDataDirs;
    this.leaders = new TreeMap<>(leaders);
    // The reports may be older or newer than the table.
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
   * The data directories that should take over if the source of a move leads the move's group, the
   * one with the fewest leaders first. With any other successor, leadership would soon be
   * transferred again.
   */
  public List<Integer> successorsFor(Move move) {
    return table.groups().get(move.group()).stream()
        .filter(dataDir -> dataDir != move.from() && leaderCounts.containsKey(dataDir))
        .sorted(Comparator.comparing(this::load))
        .toList();
  }

  /**
   * Whether a planned transfer to this peer should take place. An even distribution is no reason to
   * move leadership to a peer that lags, or on whose node a leader's actor keeps failing.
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
   * Returns the transfers to make next; empty if none would improve the distribution.
   *
   * @param max the maximum number of transfers, unless the first chain of transfers is longer
   * @param refused transfers that did not take place, for example because the leader's actor of
   *     that group fails on the successor's node. Other groups or successors are chosen instead,
   *     but no chains: if a node refused the last step of each chain, the earlier steps would move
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
   * A chain of transfers after which the first data directory leads one group fewer, and the last
   * directory one group more.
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
   * The shortest chain of transfers to a data directory whose load, with one more leader, is still
   * below the current load of {@code from}.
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
   * The data directories to which {@code dataDirs} can transfer leadership, except those reached
   * before.
   */
  private Set<Integer> nextFrontier(
      int from, Set<Integer> dataDirs, Map<Integer, Transfer> reachedBy, Set<Transfer> refused) {
    var next = new TreeSet<Integer>();
    leaders.forEach(
        (group, leader) -> {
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
