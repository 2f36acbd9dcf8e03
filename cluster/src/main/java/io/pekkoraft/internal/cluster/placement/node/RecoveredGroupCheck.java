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
 * Prepares this node's replicas after a loss-of-quorum recovery, and keeps outdated replicas from
 * running. {@link OwnDataDir} consults this class before it starts peers. Not thread-safe.
 *
 * <p>A recovery continues a group from one surviving replica, the founding member, under a new
 * group id. The placement table, which lists the data directories (the storage of one node each)
 * that hold each group's replicas, records this as a new {@link RecoveryGeneration}. The node with
 * the founding member {@linkplain ReplicaRebuild rebuilds} that replica as the only voter of the
 * new group. All other replicas of the old group are outdated, and their nodes delete them before
 * starting a new peer of the group. These replicas may be the last copies of the data, so the
 * deletion normally waits until the new group has a leader (see {@link #mayEraseWithoutLeader} for
 * the exceptions).
 *
 * <p>The group id in a replica's Raft journal shows whether the replica already belongs to the new
 * group, so a rebuild or deletion that a crash has interrupted is simply repeated.
 *
 * <p>A newly created machine group (a group that runs a state machine of the application) also has
 * a {@code RecoveryGeneration} and a founding member. This class bootstraps such a group on the
 * node of that member.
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
   * Stops the replicas that are not yet known to have their group's current id (the id in its
   * {@link RecoveryGeneration}). If such a replica should run on this node, the method also starts
   * to check the replica's id, and to rebuild or delete the replica if the id differs. The work is
   * asynchronous, so call this method repeatedly.
   *
   * @param startable the groups that should have a running replica in this data directory
   * @return the groups whose replicas must not start yet
   */
  Set<String> advance(PlacementTable table, int dataDir, Set<String> startable, long nowNanos) {
    attempts.keySet().retainAll(table.groups().keySet());
    var outdated = new TreeSet<String>();
    table
        .recoveries()
        .generations()
        .forEach((group, generation) -> {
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
                group, new Attempt(generation.groupId(), nowNanos, result.toCompletableFuture()));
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
        .thenCompose(journal ->
            isFounder || belongsTo(journal, id)
                ? CompletableFuture.completedStage(true)
                : eraseIfExpendable(
                    group,
                    peer,
                    id,
                    isMoveTarget && mayEraseWithoutLeader(journal.identity(), generation)));
  }

  /**
   * Returns true if the target of a replica move may erase its Raft journal and then start,
   * although the new group has no leader. The target is the peer to which a replica is being moved.
   * Its journal does not belong to the new group, and may, for example, be left over from before
   * the recovery.
   *
   * <p>Waiting for a leader could take forever. If the new group has lost its quorum too, the next
   * recovery needs the Raft status of this peer, and the peer normally reports its status only
   * while it runs.
   *
   * <p>Erasing is safe in two cases. First, a peer that has never joined a group has no data, even
   * if an earlier start has stored its {@link PeerIdentity}. Second, an outdated replica is no
   * longer needed once the new group has completed a move that adds a replica, because the founding
   * member's data has then been copied to another node. The placement table records the second case
   * by setting {@link RecoveryGeneration#founder} to 0.
   */
  static boolean mayEraseWithoutLeader(
      Optional<PeerIdentity> identity, RecoveryGeneration generation) {
    return identity.filter(PeerIdentity::hasGroup).isEmpty() || generation.founder() == 0;
  }

  /**
   * Prepares the journal of a machine group's founding member, and completes with true if the
   * replica may start. If the group is new, and a deleted group with the same name has left a
   * replica behind, this attempt only erases that replica and completes with false. The next
   * attempt then bootstraps the group.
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
        .thenCompose(journal ->
            isLeftover.test(journal)
                ? PeerStorage.erase(system, group, peer, settings).thenApply(done -> false)
                : CompletableFuture.completedStage(true));
  }

  private static boolean belongsTo(Recovered journal, GroupId id) {
    return journal.identity().filter(identity -> identity.group().equals(id)).isPresent();
  }

  /**
   * Erases (deletes) an outdated replica if it is no longer needed, and completes with true if it
   * was erased. The replica is kept until the new group has a leader, because it may be the last
   * copy of the data.
   *
   * @param atOnce true to erase the replica without waiting for a leader (see {@link
   *     #mayEraseWithoutLeader})
   */
  private CompletionStage<Boolean> eraseIfExpendable(
      String group, PeerId peer, GroupId id, boolean atOnce) {
    CompletionStage<Boolean> isExpendable =
        atOnce ? CompletableFuture.completedStage(true) : isLed(group, id);
    return isExpendable.thenCompose(erases ->
        erases
            ? replicas.erase(group, peer, groups.settingsOf(group), machine).thenApply(done -> true)
            : CompletableFuture.completedStage(false));
  }

  private CompletionStage<Boolean> isLed(String group, GroupId id) {
    return groups
        .of(group)
        .admin()
        .status()
        .thenApply(statuses ->
            statuses.values().stream()
                .anyMatch(other -> other.isLeader() && other.groupId().equals(id)));
  }

  private static boolean failed(String group, Throwable failure) {
    LOG.warn(
        "The replica of the recovered group {} can't be prepared on this node. The node tries"
            + " again. If this warning repeats, check this node's disk. Cause: {}",
        group,
        ExceptionCauses.unwrapped(failure).toString());
    return false;
  }
}
