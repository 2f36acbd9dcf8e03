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
 * Decides which groups can never elect a leader again, and from which replica each of them
 * continues. The models are CockroachDB's loss-of-quorum recovery and TiKV's unsafe recovery.
 *
 * @param lost the numbers of the data directories that never return
 * @param statuses the statuses of the peers that answer, by group
 * @param outdated the stopped replicas from before an earlier recovery whose founder is lost, by
 *     group. Their statuses show only where their logs end, and whether they have lost data
 */
public record QuorumRecovery(
    PlacementTable table,
    SortedSet<Integer> lost,
    Map<String, Map<PeerId, RaftStatus>> statuses,
    Map<String, Map<PeerId, RaftStatus>> outdated) {
  /** Prefers a replica that has a state, then the most up-to-date log (§5.4.1). */
  private static final Comparator<RaftStatus> BY_DATA =
      Comparator.comparing(QuorumRecovery::hasState)
          .thenComparing(RaftStatus::lastTerm)
          .thenComparing(RaftStatus::lastIndex);

  /**
   * A group without a quorum.
   *
   * @param founder the number of the data directory on which the group continues
   * @param survivor the replica on that directory; empty if no replica is left
   */
  public record Choice(String group, int founder, Optional<RaftStatus> survivor) {}

  /**
   * @throws IllegalStateException if a remaining replica of a group without a quorum does not
   *     answer
   */
  public List<Choice> choices() {
    var withoutQuorum =
        table.groups().keySet().stream()
            .filter(group -> !table.isForming(group) && !mayElect(group))
            .toList();
    var urgent = withoutQuorum.stream().filter(group -> !mayWait(group)).toList();
    return (urgent.isEmpty() ? withoutQuorum : urgent).stream().map(this::choose).toList();
  }

  /**
   * A replica of a machine group runs only while the application has initialized its machine. One
   * that is silent must not block the other groups, so its group is left to a later recovery.
   */
  private boolean mayWait(String group) {
    return table.isMachineGroup(group)
        && remaining(group).stream().anyMatch(dataDir -> isSilent(group, dataDir));
  }

  /** Whether nothing is known about the data of a replica. */
  private boolean isSilent(String group, int dataDir) {
    return status(group, dataDir).isEmpty() && outdatedReplica(group, dataDir).isEmpty();
  }

  private Optional<RaftStatus> outdatedReplica(String group, int dataDir) {
    return Optional.ofNullable(
        outdated.getOrDefault(group, Map.of()).get(PlacementTable.peerOn(dataDir)));
  }

  /**
   * The data from which a group could continue on a data directory. Each recovery raises the terms,
   * so a replica of the current group ranks above the outdated ones once it has a state.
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

  /** A peer that does not answer counts as intact, so that no healthy group is changed. */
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
    // The statuses of a working group are from different moments, so a leader's log is not
    // compared.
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
        .filter(
            dataDir ->
                status(group, dataDir)
                    .map(
                        voter ->
                            !voter.incomplete()
                                && !voter.incarnationMismatch()
                                && grants.test(voter))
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
                + " when it has started, or stop that node and name it as lost.");
      }
    }
    var founder =
        table.dataDirs().keySet().stream()
            .filter(dataDir -> !lost.contains(dataDir) && survivor(group, dataDir).isPresent())
            .max(Comparator.comparing(dataDir -> survivor(group, dataDir).orElseThrow(), BY_DATA))
            .or(
                () ->
                    table.dataDirs().keySet().stream()
                        .filter(dataDir -> !lost.contains(dataDir))
                        .findFirst())
            .orElseThrow(
                () -> new IllegalStateException("No data directory is left. Restore a backup."));
    return new Choice(group, founder, survivor(group, founder));
  }

  /**
   * The table after the recovery, with an unchanged version. Each recovered group has its founder
   * and lost data directories, which ordinary moves then replace.
   *
   * @param current {@link #table}, or a later version of it
   * @throws IllegalArgumentException if a chosen group was recovered or moved in the meantime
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
        "The plan is outdated. Nothing was changed. Ask for a new plan.");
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
    // Two nodes that apply the same plan create the same group.
    var groupId = current.newGroupId(group, choice.founder());
    return next.withGroup(group, members)
        .withRecoveries(
            next.recoveries()
                .with(group, new RecoveryHistory.RecoveryGeneration(groupId, choice.founder())));
  }

  /** A lost data directory that stands for the replicas that a running directory has to discard. */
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
