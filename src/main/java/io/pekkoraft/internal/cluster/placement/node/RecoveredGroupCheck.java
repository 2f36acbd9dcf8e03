package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.cluster.placement.driver.GroupClients;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.RecoveryHistory.RecoveryGeneration;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.core.group.NewGroup;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps outdated replicas from running after the recovery of a lost quorum. Such a recovery
 * continues a group from one surviving replica under a new group id, as a new {@link
 * RecoveryGeneration}.
 *
 * <p>The data directory with that replica {@linkplain ReplicaRebuild rebuilds} it. The others
 * delete theirs, but only when the new group has a leader. The group id in the journal shows
 * whether that has happened, so a crash only repeats the step. A machine group is also founded in
 * this way. Not thread-safe.
 */
final class RecoveredGroupCheck {
  private static final Logger LOG = LoggerFactory.getLogger(RecoveredGroupCheck.class);
  private static final Duration RETRY_AFTER = Duration.ofSeconds(2);

  private final ActorSystem<?> system;
  private final GroupClients groups;
  private final LocalReplicas replicas;
  private final Supplier<MovableStateMachine<?>> machine;
  private final Map<String, Attempt> attempts = new TreeMap<>();

  private record Attempt(long groupId, long startedAtNanos, CompletableFuture<Boolean> result) {}

  RecoveredGroupCheck(
      ActorSystem<?> system,
      GroupClients groups,
      LocalReplicas replicas,
      Supplier<MovableStateMachine<?>> machine) {
    this.system = system;
    this.groups = groups;
    this.replicas = replicas;
    this.machine = machine;
  }

  /**
   * Stops the outdated replicas, and takes the next step for those that should run.
   *
   * @param startable the groups that should have a running replica on this data directory
   * @return the groups whose replicas must not start yet
   */
  Set<String> advance(PlacementTable table, int dataDir, Set<String> startable, long nowNanos) {
    var outdated = new TreeSet<String>();
    table
        .recoveries()
        .generations()
        .forEach(
            (group, generation) -> {
              var last = attempts.get(group);
              if (last != null
                  && last.groupId() == generation.groupId()
                  && last.result().getNow(false)) {
                return;
              }
              outdated.add(group);
              var stopped = replicas.stop(dataDir, group);
              if (startable.contains(group)
                  && (last == null
                      || last.result().isDone()
                          && nowNanos - last.startedAtNanos() > RETRY_AFTER.toNanos())) {
                var result =
                    stopped
                        .thenCompose(done -> update(table, group, dataDir, generation))
                        .exceptionally(failure -> failed(group, failure));
                attempts.put(
                    group,
                    new Attempt(generation.groupId(), nowNanos, result.toCompletableFuture()));
              }
            });
    return outdated;
  }

  private CompletionStage<Boolean> update(
      PlacementTable table, String group, int dataDir, RecoveryGeneration generation) {
    var peer = PlacementTable.peerOn(dataDir);
    var settings = groups.settingsOf(group);
    var id = GroupId.of(generation.groupId());
    var isFounder = generation.founder() == dataDir;
    if (isFounder && table.isMachineGroup(group)) {
      return foundMachineGroup(group, peer, id, table.isForming(group));
    }
    var isMoveTarget = !table.groups().get(group).contains(dataDir);
    var rebuild = new ReplicaRebuild(system, group, peer, settings, id);
    return PeerStorage.edit(
            system,
            group,
            peer,
            settings,
            journal ->
                isFounder && !belongsTo(journal, id)
                    ? List.of(rebuild.prepare(journal, table, machine))
                    : List.of())
        .thenCompose(
            journal ->
                isFounder || belongsTo(journal, id)
                    ? CompletableFuture.completedStage(true)
                    : eraseIfExpendable(
                        group,
                        peer,
                        id,
                        isMoveTarget && mayEraseWithoutLeader(journal.identity(), generation)));
  }

  /**
   * Whether the target of a move may erase a journal that does not belong to the current group, and
   * start, although that group has no leader. If the group has lost its quorum, the next recovery
   * needs the status of this peer, so waiting for a leader would block that recovery forever.
   *
   * <p>A peer that has not joined a group has no data, even if an earlier start has stored its
   * identity. An outdated replica is no longer needed once the current group has completed a move.
   */
  static boolean mayEraseWithoutLeader(
      Optional<PeerIdentity> identity, RecoveryGeneration generation) {
    return identity.filter(PeerIdentity::hasGroup).isEmpty() || generation.founder() == 0;
  }

  /**
   * A new group first erases a replica that a deleted group of its name has left. The next attempt
   * founds it.
   */
  private CompletionStage<Boolean> foundMachineGroup(
      String group, PeerId peer, GroupId id, boolean isNew) {
    var settings = groups.settingsOf(group);
    Predicate<Recovered> isLeftover =
        journal -> isNew && journal.identity().isPresent() && !belongsTo(journal, id);
    return PeerStorage.edit(
            system,
            group,
            peer,
            settings,
            journal ->
                belongsTo(journal, id) || isLeftover.test(journal)
                    ? List.of()
                    : NewGroup.continuing(system, group, id, peer, journal))
        .thenCompose(
            journal ->
                isLeftover.test(journal)
                    ? PeerStorage.erase(system, group, peer, settings).thenApply(done -> false)
                    : CompletableFuture.completedStage(true));
  }

  private static boolean belongsTo(Recovered journal, GroupId id) {
    return journal.identity().filter(identity -> identity.group().equals(id)).isPresent();
  }

  /**
   * An outdated replica is kept until the new group has a leader, because it may be the last copy
   * of the data.
   *
   * @param atOnce whether to erase without waiting for a leader: see {@link #mayEraseWithoutLeader}
   */
  private CompletionStage<Boolean> eraseIfExpendable(
      String group, PeerId peer, GroupId id, boolean atOnce) {
    CompletionStage<Boolean> isExpendable =
        atOnce ? CompletableFuture.completedStage(true) : isLed(group, id);
    return isExpendable.thenCompose(
        erases ->
            erases
                ? replicas
                    .erase(group, peer, groups.settingsOf(group), machine)
                    .thenApply(done -> true)
                : CompletableFuture.completedStage(false));
  }

  private CompletionStage<Boolean> isLed(String group, GroupId id) {
    return groups
        .of(group)
        .admin()
        .status()
        .thenApply(
            statuses ->
                statuses.values().stream()
                    .anyMatch(other -> other.isLeader() && other.groupId().equals(id)));
  }

  private static boolean failed(String group, Throwable failure) {
    LOG.warn(
        "The replica of the recovered group {} can't be prepared on this node. The node tries"
            + " again. If this warning repeats, check its disk. Cause: {}",
        group,
        ExceptionCauses.unwrapped(failure).toString());
    return false;
  }
}
