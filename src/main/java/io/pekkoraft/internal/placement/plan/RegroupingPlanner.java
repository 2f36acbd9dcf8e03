package io.pekkoraft.internal.placement.plan;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.placement.plan.Grouping.Change;
import io.pekkoraft.internal.placement.plan.Grouping.End;
import io.pekkoraft.internal.placement.plan.Grouping.Phase;
import io.pekkoraft.internal.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDirState;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether the event store should change its number of groups now, and on which nodes the
 * new groups are founded. {@code Regrouper} then copies the data.
 *
 * <p>A regrouping keeps a second copy of all data until it ends. Beginning one whenever {@link
 * GroupCountRule} prefers another number could fill the disks, or react to the extra node of a
 * rolling update. So it begins by itself only if:
 *
 * <ul>
 *   <li>the settings of all nodes lead to the same number, and the current one is not pinned;
 *   <li>the storing nodes have been the same for {@code stable-after};
 *   <li>all replicas are healthy, and none is being moved;
 *   <li>the disks have room. If 10 GiB go into two groups, each new replica needs 7.5 GiB, and each
 *       disk a margin of 160 MiB, which is 10 s of copying.
 * </ul>
 *
 * <p>An operator's request needs only the last two. The planner cancels a regrouping when a disk
 * runs out of its margin, and begins again when a new group has lost its quorum for good.
 *
 * <p>An instance is a pure function of one table and one observation of the cluster. The methods
 * named {@code why...} return a sentence for the operator, or nothing if there is no obstacle.
 */
public final class RegroupingPlanner {
  private static final String SETTINGS = "pekko-raft.event-store.regrouping.";
  private static final String UNPIN = "`pekko-raft ctl groups auto` lets it change by itself.";
  private static final long MIB = 1 << 20;

  /** A copy takes more room than its data at first, for its log and until it is compacted. */
  private static final double COPY_OVERHEAD = 1.5;

  /** More than the time from a measurement of a disk until a cancelled copy has stopped. */
  private static final int REACTION_SECONDS = 10;

  private final Settings settings;
  private final PlacementTable table;
  private final Observation observation;
  private final Grouping grouping;

  /** The numbers of the data directories whose nodes answer and have them open. */
  private final Set<Integer> present;

  /** The reports of the present data directories, by their numbers. */
  private final SortedMap<Integer, StoreReport> reports = new TreeMap<>();

  /** The size of one copy of all data; empty while no node has measured it. */
  private final Optional<Long> storeBytes;

  /** The share of its space that replicas take on the fullest disk, from 0 to 1. */
  private final double fill;

  /**
   * The distinct numbers of groups that the nodes' settings lead to. A rollout may cause several.
   */
  private final List<Integer> proposedCounts;

  /**
   * @param stableAfter for how long the storing nodes must have been the same before a regrouping
   *     begins by itself
   * @param rate of the copy, in bytes per second
   */
  public record Settings(Duration stableAfter, long rate) {}

  public RegroupingPlanner(Settings settings, PlacementTable table, Observation observation) {
    this.settings = settings;
    this.table = table;
    this.observation = observation;
    this.grouping = table.grouping();
    this.present = PlacementRules.dataDirNumbers(table, observation.dataDirs());
    observation
        .reports()
        .forEach(
            (id, report) -> table.dataDirNumberOf(id).ifPresent(it -> reports.put(it, report)));
    var mean =
        reports.values().stream()
            .flatMap(report -> report.storeBytes().stream())
            .mapToLong(Long::longValue)
            .average();
    this.storeBytes = mean.stream().mapToObj(Math::round).findAny();
    this.fill = highestFill(table, grouping.layout());
    this.proposedCounts = proposeCounts();
  }

  /** The next table; equal to the present one if nothing has to change. */
  public PlacementTable next() {
    if (grouping.change().isEmpty()) {
      if (grouping.pinned() || !isStable()) {
        return table;
      }
      return wantedCount()
          .filter(groups -> whyRefused(groups).isEmpty())
          .flatMap(this::begun)
          .orElse(table);
    } else if (grouping.isIn(Phase.SWITCHED)) {
      return table;
    } else if (!isPlaced()) {
      return placed(table).orElse(table);
    } else if (!dataDirsOf(change().to(), this::isNearlyFull).isEmpty()) {
      return table.withGrouping(grouping.cancelled(End.OUT_OF_SPACE));
    }
    // No move can replace a majority, and nothing is lost with a group that has never served.
    var notLost = dataDirsOf(change().to(), dataDir -> !stateOf(dataDir).isLost());
    return namesOf(change().to()).allMatch(group -> table.hasQuorumOn(group, notLost))
        ? table
        : table.withGrouping(grouping.restarted());
  }

  /**
   * The table after an operator has chosen a number of groups, which is then pinned.
   *
   * @throws IllegalArgumentException with the reason, if the regrouping is refused
   */
  public PlacementTable chosen(int groups) {
    var next = table;
    if (groups != grouping.targetCount()) {
      grouping.begun(groups); // Refuses a second regrouping.
      whyRefused(groups)
          .ifPresent(
              reason -> {
                throw new IllegalArgumentException("Nothing was changed. " + reason);
              });
      next = begun(groups).orElseThrow();
    }
    return next.withGrouping(next.grouping().withPinned(true));
  }

  private Optional<PlacementTable> begun(int groups) {
    return placed(table.withGrouping(grouping.begun(groups)));
  }

  // The automatic rule.

  private List<GroupCountRule> rules() {
    return reports.entrySet().stream()
        .filter(report -> isUp(report.getKey()))
        .map(report -> report.getValue().rule())
        .distinct()
        .toList();
  }

  private List<Integer> proposeCounts() {
    if (storeBytes.isEmpty() || grouping.change().isPresent()) {
      return List.of();
    }
    var nodes = upDataDirs().map(table.dataDirs()::get).toList();
    var store =
        new GroupCountRule.Store(
            table.eventGroupCount(), table.replicas(), nodes, fill, this::fillWith);
    return rules().stream().map(rule -> rule.groupsFor(store)).distinct().sorted().toList();
  }

  private boolean isTooFull() {
    return rules().stream().anyMatch(rule -> rule.automatic() && rule.isTooFull(fill));
  }

  /**
   * The {@link #fill} after a regrouping to so many groups. It ignores the room for the second
   * copy, because replicas move to their best places once the old groups are gone.
   */
  private double fillWith(int groups) {
    var begun = grouping.begun(groups);
    var room = eligibleDataDirs().stream().collect(Collectors.toMap(it -> it, it -> groups));
    return new NewGroups(table.withGrouping(begun), room)
        .placed()
        .map(placed -> highestFill(placed, begun.change().orElseThrow().to()))
        .orElse(fill);
  }

  private double highestFill(PlacementTable placed, GroupLayout layout) {
    return eligibleDataDirs().stream()
        .mapToDouble(dataDir -> bytesOn(dataDir, placed, layout) / spaceOf(dataDir))
        .max()
        .orElse(0);
  }

  /** The bytes that a disk has for replicas: without its reserve, the WAL and all other files. */
  private double spaceOf(int dataDir) {
    return bytesOn(dataDir, table, grouping.layout())
        + Math.max(1, reports.get(dataDir).spareBytes());
  }

  private double bytesOn(int dataDir, PlacementTable placed, GroupLayout layout) {
    var replicas = namesOf(layout).filter(it -> placed.groups().get(it).contains(dataDir)).count();
    return (double) storeBytes.orElse(0L) * replicas / layout.count();
  }

  /** Another number of groups on which all nodes agree. */
  private Optional<Integer> wantedCount() {
    return proposedCounts.stream()
        .filter(groups -> proposedCounts.size() == 1 && groups != table.eventGroupCount())
        .findAny();
  }

  /**
   * Whether the storing nodes have been the same for long enough. The table is compared too,
   * because it shows an added or drained node before the observation does.
   */
  private boolean isStable() {
    return observation.storing().equals(PlacementRules.storing(table, present))
        && observation.stableFor().compareTo(settings.stableAfter()) >= 0;
  }

  // Refusals.

  private Optional<String> whyRefused(int groups) {
    return whyDegraded().or(() -> whyNotPlaced(table.withGrouping(grouping.begun(groups))));
  }

  private Optional<String> whyDegraded() {
    var layout = grouping.layout();
    var withoutQuorum =
        namesOf(layout).filter(group -> !table.hasQuorumOn(group, present)).toList();
    if (!withoutQuorum.isEmpty()) {
      return Optional.of(
          "The groups "
              + withoutQuorum
              + " have no reachable quorum. Start the nodes that are down, or see `pekko-raft"
              + " recover`.");
    }
    return describeNodes(
            layout,
            dataDir -> !present.contains(dataDir),
            "The nodes %s have replicas, but do not answer. Start them, or replace them.")
        .or(
            () ->
                describeNodes(
                    layout,
                    reporting(it -> it.spareBytes() < 0),
                    "The disks of the nodes %s are full. Enlarge them."))
        .or(
            () ->
                describeNodes(
                    layout,
                    reporting(StoreReport::hasFailedReplica),
                    "Replicas have failed on the nodes %s. See `pekko-raft ctl explain`."))
        .or(
            () ->
                describeNodes(
                    layout,
                    reporting(StoreReport::hasArchiveProblem),
                    "The archive has a problem on the nodes %s, and the old groups could not be"
                        + " deleted without it. See `pekko-raft ctl status`."))
        .or(this::whyUnsettled);
  }

  private Optional<String> whyUnsettled() {
    if (table.paused()) {
      return Optional.of("The placement is paused. Run `pekko-raft ctl placement resume`.");
    } else if (table.moves().stream().anyMatch(move -> table.isEventGroup(move.group()))) {
      return Optional.of(
          "Replicas are being moved. `pekko-raft ctl placement` shows the progress.");
    }
    return namesOf(grouping.layout())
        .filter(group -> table.groups().get(group).size() < table.replicas())
        .findFirst()
        .map(
            group ->
                "Group "
                    + group
                    + " has fewer than "
                    + table.replicas()
                    + " replicas. Start more storing nodes.");
  }

  // Room.

  /** The table with data directories for all new replicas; empty if the disks lack the room. */
  private Optional<PlacementTable> placed(PlacementTable begun) {
    var groups = begun.grouping().targetCount();
    var room = new TreeMap<Integer, Integer>();
    eligibleDataDirs()
        .forEach(
            dataDir -> {
              var usable = reports.get(dataDir).spareBytes() - marginBytes();
              room.put(
                  dataDir, usable < 0 ? 0 : (int) Math.min(groups, usable / replicaBytes(groups)));
            });
    return new NewGroups(begun, room).placed();
  }

  private List<Integer> eligibleDataDirs() {
    return upDataDirs().filter(reports::containsKey).toList();
  }

  private long replicaBytes(int groups) {
    return 1 + (long) (COPY_OVERHEAD * storeBytes.orElse(0L) / groups);
  }

  /** What the copy may still write until it has stopped. */
  private long marginBytes() {
    return Math.min(storeBytes.orElse(0L) / REACTION_SECONDS, settings.rate()) * REACTION_SECONDS;
  }

  private boolean isNearlyFull(int dataDir) {
    return reporting(it -> it.spareBytes() < marginBytes()).test(dataDir);
  }

  private Optional<String> whyNotPlaced(PlacementTable begun) {
    if (eligibleDataDirs().size() < table.replicas()) {
      return Optional.of(
          "New groups need "
              + table.replicas()
              + " storing nodes that are up and not draining, but there are only "
              + nodesOf(eligibleDataDirs())
              + ". Start more nodes.");
    } else if (placed(begun).isPresent()) {
      return Optional.empty();
    }
    var groups = begun.grouping().targetCount();
    var spare =
        eligibleDataDirs().stream()
            .map(
                dataDir ->
                    table.dataDirs().get(dataDir).node()
                        + " "
                        + text(reports.get(dataDir).spareBytes()))
            .collect(Collectors.joining(", "));
    return Optional.of(
        "The disks lack the room for a second copy of the data. Each of the "
            + groups * table.replicas()
            + " new replicas needs "
            + text(replicaBytes(groups))
            + ", and each disk a margin of "
            + text(marginBytes())
            + ". Free beyond min-free-space: "
            + spare
            + ". Enlarge the disks, or add storing nodes. With zones, each needs room for its"
            + " share.");
  }

  // Explanations.

  /** The warning that the store can't spread until an operator acts. */
  public Optional<Problem> problem() {
    return grouping
        .givenUp()
        .map(RegroupingPlanner::describe)
        .or(this::whySpreadingDoesNotFit)
        .map(text -> Problem.of(Problem.Kind.REGROUPING_STUCK, text));
  }

  private static String describe(End end) {
    return "The last regrouping has given up, so the number of groups no longer changes by itself. "
        + (end == End.OUT_OF_SPACE
            ? "A disk was nearly full: enlarge the disks, or add storing nodes. "
            : "")
        + "Run `pekko-raft ctl groups auto` to allow another one, or `pekko-raft ctl groups NUMBER`"
        + " to choose or keep a number.";
  }

  /**
   * Reports a store that should spread over more disks, but lacks the room for the copy. A degraded
   * cluster is reported elsewhere, and a merge of groups is not urgent.
   */
  private Optional<String> whySpreadingDoesNotFit() {
    return wantedCount()
        .filter(groups -> !grouping.pinned() && isStable() && whyDegraded().isEmpty())
        .filter(groups -> isTooFull() && fillWith(groups) < fill)
        .flatMap(groups -> whyNotBegun());
  }

  /** Why the regrouping under way makes no progress, or one that would help does not begin. */
  public Optional<String> whyWaiting() {
    if (grouping.change().isEmpty()) {
      return whyNotBegun();
    } else if (!isPlaced()) {
      return whyNotPlaced(table);
    } else if (grouping.isIn(Phase.SWITCHED)) {
      return whyNotFinished();
    }
    return table.groups().keySet().stream()
        .filter(group -> table.isEventGroup(group) && !observation.leaders().containsKey(group))
        .filter(group -> !present.containsAll(table.groups().get(group)))
        .findFirst()
        .map(
            group ->
                "Group "
                    + group
                    + " has no leader, and the nodes "
                    + nodesOf(
                        table.groups().get(group).stream()
                            .filter(it -> !present.contains(it))
                            .toList())
                    + " do not answer. Start them, replace them, or cancel the regrouping.");
  }

  private Optional<String> whyNotBegun() {
    if (grouping.pinned()) {
      // An operator's own number needs no explanation, but one that has pinned itself does.
      return grouping
          .givenUp()
          .flatMap(end -> wantedCount())
          .map(
              groups ->
                  shouldHave(groups)
                      + "The last regrouping has given up, and pinned the number. "
                      + UNPIN);
    } else if (proposedCounts.size() > 1) {
      return Optional.of(
          "The storing nodes want different numbers of groups, "
              + proposedCounts
              + ". Give all the same values of min-groups and regrouping in"
              + " pekko-raft.event-store.");
    } else if (wantedCount().isEmpty() && isTooFull() && whyDegraded().isEmpty()) {
      return Optional.of(whatWouldHelp());
    }
    return wantedCount()
        .flatMap(
            groups -> whyRefused(groups).or(this::whyUnstable).map(shouldHave(groups)::concat));
  }

  private String whatWouldHelp() {
    var zones = new TreeMap<String, Long>();
    upDataDirs()
        .map(table.dataDirs()::get)
        .forEach(it -> zones.merge(it.zone(), (long) it.capacity(), Long::sum));
    zones.values().retainAll(List.of(Collections.min(zones.values())));
    return "Replicas take "
        + (int) (100 * fill)
        + " % of the space on the fullest disk, and other groups would not lower that enough to be"
        + " worth a copy. For more room, enlarge the disks, or add storing nodes"
        + (zones.containsKey("") ? "" : " in each of the zones " + zones.keySet())
        + ". If the disks differ in size, set pekko-raft.event-store.capacity in proportion.";
  }

  private static String shouldHave(int groups) {
    return "The store should have " + groups + (groups == 1 ? " group. " : " groups. ");
  }

  private Optional<String> whyUnstable() {
    return isStable()
        ? Optional.empty()
        : Optional.of(
            "It changes when the storing nodes have been the same for "
                + text(settings.stableAfter())
                + " ("
                + SETTINGS
                + "stable-after), and a day longer if one has gone without a drain.");
  }

  /**
   * Why the old groups are still kept after the switch. If a new group has had its quorum
   * recovered, that was after the switch, because an earlier recovery cancels the regrouping.
   */
  private Optional<String> whyNotFinished() {
    return namesOf(change().to())
        .filter(table.recoveries().generations()::containsKey)
        .findFirst()
        .map(
            group ->
                "Group "
                    + group
                    + " was recovered just after it had taken over. If it does not serve, its"
                    + " remaining replica lacks the end of the copy, and it never will: restore a"
                    + " backup. The old groups are kept meanwhile.")
        .or(
            () ->
                describeNodes(
                    change().to(),
                    dataDir -> !present.contains(dataDir) && !stateOf(dataDir).isLost(),
                    "The old groups are kept until the nodes %s have returned, or are lost."));
  }

  /** Why a data directory that may have replicas of event groups has none. */
  public Optional<String> whyNoReplica(int dataDir) {
    if (!isUp(dataDir)
        || !present.contains(dataDir)
        || table.groupsOn(dataDir).stream()
            .anyMatch(group -> !group.equals(PlacementTable.GROUP))) {
      return Optional.empty();
    } else if (grouping.change().isPresent()) {
      return Optional.of("No replica moves to it until the regrouping has ended.");
    }
    var replicas = table.eventGroupCount() * table.replicas();
    if (replicas < upDataDirs().count()) {
      return Optional.of(
          "The store has only "
              + replicas
              + " replicas, which other nodes hold. "
              + whyNoMoreGroups());
    }
    return whyDegraded()
        .or(
            () ->
                Optional.of(
                    "By the zones and capacities of the nodes, no replica has had to move to it."));
  }

  private String whyNoMoreGroups() {
    if (grouping.pinned()) {
      return "The number of groups is pinned. " + UNPIN;
    } else if (rules().stream().anyMatch(rule -> !rule.automatic())) {
      return SETTINGS
          + "automatic is off, so only `pekko-raft ctl groups` changes the number of groups.";
    } else if (wantedCount().isPresent() || proposedCounts.size() > 1 || isTooFull()) {
      return whyNotBegun().or(this::whyDegraded).orElse("A regrouping is about to begin.");
    }
    return "It needs more groups when replicas take "
        + rules().stream().mapToInt(GroupCountRule::splitAtPercent).max().orElse(0)
        + " % of the space on a disk ("
        + SETTINGS
        + "split-at-percent). On the fullest, they take "
        + (int) (100 * fill)
        + " %.";
  }

  // The table.

  private Change change() {
    return grouping.change().orElseThrow();
  }

  private boolean isPlaced() {
    return namesOf(change().to()).allMatch(table.groups()::containsKey);
  }

  private static Stream<String> namesOf(GroupLayout layout) {
    return layout.numbers().stream().map(PlacementTable::groupName);
  }

  private DataDirState stateOf(int dataDir) {
    return table.dataDirs().get(dataDir).state();
  }

  private boolean isUp(int dataDir) {
    return stateOf(dataDir) == DataDirState.UP;
  }

  private Stream<Integer> upDataDirs() {
    return table.dataDirs().keySet().stream().filter(this::isUp);
  }

  private Predicate<Integer> reporting(Predicate<StoreReport> condition) {
    return dataDir -> reports.containsKey(dataDir) && condition.test(reports.get(dataDir));
  }

  private SortedSet<Integer> dataDirsOf(GroupLayout layout, Predicate<Integer> condition) {
    return namesOf(layout)
        .flatMap(group -> table.dataDirsOf(group).stream())
        .filter(condition)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** A text about the nodes with replicas of a layout that meet a condition, if there are any. */
  private Optional<String> describeNodes(
      GroupLayout layout, Predicate<Integer> condition, String format) {
    return Optional.of(dataDirsOf(layout, condition))
        .filter(dataDirs -> !dataDirs.isEmpty())
        .map(dataDirs -> format.replace("%s", nodesOf(dataDirs).toString()));
  }

  private List<String> nodesOf(Collection<Integer> dataDirs) {
    return dataDirs.stream().map(dataDir -> table.dataDirs().get(dataDir).node()).toList();
  }

  private static String text(long bytes) {
    var mebibytes = (long) Math.ceil((double) Math.max(0, bytes) / MIB);
    return mebibytes > 0 && mebibytes % 1024 == 0 ? mebibytes / 1024 + " GiB" : mebibytes + " MiB";
  }

  private static String text(Duration time) {
    return time.toSeconds() >= 120 ? time.toMinutes() + " minutes" : time.toSeconds() + " s";
  }
}
