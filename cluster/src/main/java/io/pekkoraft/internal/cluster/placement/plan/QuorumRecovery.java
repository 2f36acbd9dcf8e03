package io.pekkoraft.internal.cluster.placement.plan;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Plans a loss-of-quorum recovery. When a majority of a Raft group's replicas is permanently lost,
 * the group can never elect a leader again. An operator then names the lost nodes, and this class
 * decides which groups are affected and from which surviving replica each of them continues. Writes
 * that the chosen replica does not have are lost.
 *
 * <p>The {@link PlacementTable} identifies the storage of each node, its data directory, by a
 * number. For example, a group has replicas on the data directories 1, 2 and 3, and the operator
 * declares 2 and 3 lost. The replica on directory 1 becomes the <em>founding member</em>, that is,
 * the only initial member of a new Raft group with the same name and a new group id. Ordinary
 * {@linkplain PlacementTable.Move moves} (changes that add, remove or transfer one replica) then
 * restore the full number of replicas.
 *
 * <p>The design follows CockroachDB's loss-of-quorum recovery and TiKV's unsafe recovery.
 *
 * @param lost the numbers of the data directories that are permanently lost
 * @param statuses the statuses of the peers that responded, by group
 * @param outdated the statuses of the outdated replicas, by group. A replica is outdated if an
 *     earlier recovery did not choose it, and it is stopped but not yet deleted. Such replicas are
 *     listed only if the founding member of the group's previous recovery is lost, because they may
 *     then be the last copies of the data. These statuses contain only the last log position and
 *     whether the replica has lost data
 */
public record QuorumRecovery(
    PlacementTable table,
    SortedSet<Integer> lost,
    Map<String, Map<PeerId, RaftStatus>> statuses,
    Map<String, Map<PeerId, RaftStatus>> outdated) {
  /**
   * Ranks replicas by their data, with the best replica last. A replica with a usable state ranks
   * higher than a replica without one. The state is usable if no entries are missing between the
   * last applied entry and the start of the log. After that, the more up-to-date log ranks higher
   * (§5.4.1).
   */
  private static final Comparator<RaftStatus> BY_DATA =
      Comparator.comparing(QuorumRecovery::hasState)
          .thenComparing(RaftStatus::lastTerm)
          .thenComparing(RaftStatus::lastIndex);

  /**
   * The recovery decision for one group that has lost its quorum.
   *
   * @param founder the number of the data directory on which the group is bootstrapped again. A
   *     machine group without a survivor may be bootstrapped elsewhere (see {@link
   *     QuorumRecovery#applyTo})
   * @param survivor the status of the surviving replica on that directory, or empty if no replica
   *     of the group is left
   */
  public record Choice(String group, int founder, Optional<RaftStatus> survivor) {}

  /**
   * Returns a decision for each group that can no longer elect a leader, with two exceptions for
   * machine groups (groups that run a state machine of the application). A machine group that is
   * still {@linkplain PlacementTable#isForming forming} (being bootstrapped) has no data, and is
   * always left out. A machine group with an unresponsive replica is normally left out if other
   * groups can be recovered first. The operator must then run another recovery for that group.
   *
   * @throws IllegalStateException if a remaining replica of a group to be recovered does not
   *     respond and nothing is known about its data, or if no data directory is left
   */
  public List<Choice> choices() {
    var withoutQuorum =
        table.groups().keySet().stream()
            .filter(group -> !table.isForming(group) && !mayElect(group))
            .toList();
    var urgent = withoutQuorum.stream().filter(group -> !mayWait(group)).toList();
    return (urgent.isEmpty() ? withoutQuorum : urgent).stream().map(this::choose).toList();
  }

  /** Returns the data directories with surviving replicas that the recovery does not choose. */
  public List<Integer> dataDirsWithDiscardedReplicas() {
    var ofApplication =
        choices().stream().filter(it -> !it.group().equals(PlacementTable.GROUP)).toList();
    return table.dataDirs().keySet().stream()
        .filter(dataDir -> !lost.contains(dataDir))
        .filter(dataDir ->
            ofApplication.stream()
                .anyMatch(
                    it -> it.founder() != dataDir && survivor(it.group(), dataDir).isPresent()))
        .toList();
  }

  /**
   * Returns true if the group's recovery may be postponed to a later recovery, because it is a
   * machine group with a {@linkplain #isSilent silent} replica. A replica of a machine group runs
   * only while the application has initialized the group's state machine on that node, so its
   * silence must not block the recovery of the other groups.
   */
  private boolean mayWait(String group) {
    return table.isMachineGroup(group)
        && remaining(group).stream().anyMatch(dataDir -> isSilent(group, dataDir));
  }

  /**
   * Returns true if nothing is known about the data of a group's replica on the given data
   * directory. That is the case if the replica has not responded or is still loading its stored
   * state, and {@link #outdated} lists no replica on that directory.
   */
  private boolean isSilent(String group, int dataDir) {
    return status(group, dataDir).isEmpty() && outdatedReplica(group, dataDir).isEmpty();
  }

  private Optional<RaftStatus> outdatedReplica(String group, int dataDir) {
    return Optional.ofNullable(
        outdated.getOrDefault(group, Map.of()).get(PlacementTable.peerOn(dataDir)));
  }

  /**
   * Returns the status of the replica from which a group could continue on the given data
   * directory: the current replica, or else an {@link #outdated} replica from before an earlier
   * recovery. Each recovery raises the group's term, so {@link #BY_DATA} ranks a current replica
   * with a usable state above all outdated replicas.
   */
  private Optional<RaftStatus> survivor(String group, int dataDir) {
    return replica(group, dataDir).or(() -> outdatedReplica(group, dataDir));
  }

  private List<Integer> remaining(String group) {
    return table.dataDirsOf(group).stream().filter(dataDir -> !lost.contains(dataDir)).toList();
  }

  private Optional<RaftStatus> status(String group, int dataDir) {
    return Optional.ofNullable(statuses.get(group).get(PlacementTable.peerOn(dataDir)))
        .filter(status -> status.role() != RaftStatus.Role.RECOVERING);
  }

  private Optional<RaftStatus> replica(String group, int dataDir) {
    return status(group, dataDir)
        .filter(status -> !status.configuration().configuration().equals(Configuration.NONE));
  }

  private static boolean hasState(RaftStatus replica) {
    return replica.lastApplied().next().isAtLeast(replica.firstIndex());
  }

  /**
   * Returns true if the group may still be able to elect a leader without the lost data
   * directories. A peer that does not respond is assumed to be intact, so that a healthy group is
   * never recovered by mistake.
   */
  private boolean mayElect(String group) {
    var replicas =
        remaining(group).stream().flatMap(dataDir -> replica(group, dataDir).stream()).toList();
    if (replicas.isEmpty()
        || remaining(group).stream().anyMatch(dataDir -> status(group, dataDir).isEmpty())) {
      var members =
          Configuration.of(table.groups().get(group).stream().map(PlacementTable::peerOn).toList());
      if (members.isQuorum(voters(group, voter -> true))) {
        return true;
      }
    }
    return replicas.stream().anyMatch(candidate -> mayWin(group, candidate));
  }

  private boolean mayWin(String group, RaftStatus candidate) {
    // If the candidate is already the leader, skip the comparison of logs. The statuses of a
    // working group are taken at different moments, so a follower's log could appear to be ahead of
    // the leader's log.
    var voters =
        voters(
            group,
            voter -> candidate.isLeader() || last(candidate).isAtLeastAsUpToDateAs(last(voter)));
    return candidate.dataLoss().isEmpty()
        && candidate.configuration().configuration().isQuorum(voters);
  }

  private static LogPosition last(RaftStatus replica) {
    return new LogPosition(replica.lastTerm(), replica.lastIndex());
  }

  private Set<PeerId> voters(String group, Predicate<RaftStatus> grants) {
    return remaining(group).stream()
        .filter(dataDir ->
            status(group, dataDir)
                .map(voter ->
                    !voter.incomplete() && !voter.incarnationMismatch() && grants.test(voter))
                .orElse(true))
        .map(PlacementTable::peerOn)
        .collect(Collectors.toSet());
  }

  private Choice choose(String group) {
    for (var dataDir : remaining(group)) {
      if (isSilent(group, dataDir)) {
        throw new IllegalStateException(
            "The replica of "
                + group
                + " on node "
                + table.dataDirs().get(dataDir).node()
                + " does not answer, but may have the newest data. Nothing was changed. Try again"
                + " when the replica has started, or stop that node and pass its name to"
                + " `pekko-raft recover` as a lost node.");
      }
    }
    var founder =
        table.dataDirs().keySet().stream()
            .filter(dataDir -> !lost.contains(dataDir) && survivor(group, dataDir).isPresent())
            .max(Comparator.comparing(dataDir -> survivor(group, dataDir).orElseThrow(), BY_DATA))
            .or(() ->
                table.dataDirs().keySet().stream()
                    .filter(dataDir -> !lost.contains(dataDir))
                    .findFirst())
            .orElseThrow(
                () -> new IllegalStateException("No data directory is left. Restore a backup."));
    return new Choice(group, founder, survivor(group, founder));
  }

  /**
   * Returns the placement table after the recovery. This method does not increase the table's
   * version number. The lost data directories are marked as abandoned, so that they are never used
   * again.
   *
   * <p>Each recovered group keeps its number of members in the table. One of them is its founding
   * member. The others are {@linkplain PlacementTable#isPlaceholder placeholders}, which are
   * abandoned directories that ordinary moves then replace. A machine group with no surviving
   * replica is bootstrapped from scratch instead.
   *
   * @param current {@link #table}, or a later version of that table
   * @throws IllegalArgumentException if a group to be recovered has been recovered or has changed
   *     its replicas since this plan was made
   */
  public PlacementTable applyTo(PlacementTable current) {
    var next = current;
    for (var dataDir : lost) {
      next =
          next.withDataDir(dataDir, known -> known.withState(DataDirState.LOST))
              .withRecoveries(next.recoveries().abandoning(table.dataDirs().get(dataDir).id()));
    }
    for (var choice : choices()) {
      requireUnchanged(current, choice.group());
      next =
          current.isMachineGroup(choice.group()) && choice.survivor().isEmpty()
              ? next.withMachineReset(choice.group())
              : withRecoveryGeneration(next, choice);
    }
    return next;
  }

  private void requireUnchanged(PlacementTable current, String group) {
    if (!table.groups().get(group).equals(current.groups().get(group))
        || !Objects.equals(
            current.recoveries().generations().get(group),
            table.recoveries().generations().get(group))) {
      throw outdatedPlan();
    }
  }

  public static IllegalArgumentException outdatedPlan() {
    return new IllegalArgumentException(
        "The recovery plan is outdated. Nothing was changed. Run `pekko-raft recover` again to get"
            + " a new plan.");
  }

  private PlacementTable withRecoveryGeneration(PlacementTable current, Choice choice) {
    var group = choice.group();
    var next = current;
    for (var move : current.moves()) {
      if (move.group().equals(group)) {
        next = next.withCancelled(move);
      }
    }
    var before = current.groups().get(group);
    var members = new TreeSet<>(Set.of(choice.founder()));
    for (var dataDir :
        before.stream()
            .filter(other -> other != choice.founder())
            .limit(before.size() - 1L)
            .toList()) {
      var placeholder =
          lost.contains(dataDir)
              ? next.dataDirs().get(dataDir)
              : discardedOn(next.dataDirs().get(dataDir));
      if (next.dataDirNumberOf(placeholder.id()).isEmpty()) {
        next =
            next.withNewDataDir(placeholder)
                .withRecoveries(next.recoveries().abandoning(placeholder.id()));
      }
      members.add(next.dataDirNumberOf(placeholder.id()).orElseThrow());
    }
    // Derive the group id from the table, so that two nodes that apply the same plan to the same
    // version of the table create the same group.
    var groupId = current.newGroupId(group, choice.founder());
    return next.withGroup(group, members)
        .withRecoveries(
            next.recoveries()
                .with(group, new RecoveryHistory.RecoveryGeneration(groupId, choice.founder())));
  }

  /**
   * Creates a fictitious lost data directory to serve as the placeholder (see {@link #applyTo}) for
   * a surviving replica that the recovery did not choose. The real directory has to discard that
   * replica. It cannot be the placeholder itself, because placeholders are abandoned, and the
   * directory is still in use.
   */
  private DataDir discardedOn(DataDir dataDir) {
    return new DataDir(
        dataDir.id() + "/discarded/" + table.version(),
        dataDir.node() + " (discarded)",
        dataDir.zone(),
        dataDir.capacity(),
        dataDir.address(),
        DataDirState.LOST);
  }
}
