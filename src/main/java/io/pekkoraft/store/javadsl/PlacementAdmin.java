package io.pekkoraft.store.javadsl;

import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.admin.RecoveryPlan;
import io.pekkoraft.internal.placement.PlacementOperations;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Shows and controls the placement: how many event groups there are, and which nodes hold their
 * replicas. Obtain an instance from {@link RaftStore#placement} on any node. Thread-safe.
 *
 * <pre>{@code
 * var placement = RaftStore.get(system).placement();
 * placement.drain("node-3")
 *     .thenCompose(stored -> placement.status())
 *     .thenAccept(status -> log.info("{} replicas are moving", status.moves().size()));
 * }</pre>
 *
 * <p>Replicas move to new nodes and away from lost ones automatically. The future of each change
 * fails with a {@link io.pekkoraft.RaftException} if the Raft group that stores the placement has
 * no quorum. It fails with an {@link IllegalStateException} until the event store has started on
 * enough nodes ({@code pekko-raft.event-store.replicas}).
 */
public final class PlacementAdmin {
  private final PlacementOperations operations;

  PlacementAdmin(PlacementOperations operations) {
    this.operations = operations;
  }

  /**
   * The replicas and leaders on each node, the replicas that are being moved, and the progress of a
   * regrouping.
   *
   * @throws IllegalStateException if this node has not received the placement yet
   */
  public CompletionStage<PlacementStatus> status() {
    return operations.status();
  }

  /**
   * Moves all replicas of a node to other nodes, so that the node can be stopped permanently.
   * {@link #status} shows when the node is {@link PlacementStatus.State#DRAINED}. Until it is
   * stopped, the node can still read and write through the others.
   *
   * @param node the name of the node, {@code pekko-raft.event-store.node-name}
   * @return completes when the change is stored, before the replicas move; fails with an {@link
   *     IllegalArgumentException} if there is no such node
   */
  public CompletionStage<Done> drain(String node) {
    return operations.setDraining(Objects.requireNonNull(node, "node must not be null"), true);
  }

  /**
   * Reverts {@link #drain}: the node may have replicas again.
   *
   * @param node the name of the node, {@code pekko-raft.event-store.node-name}
   * @return completes when the change is stored; fails with an {@link IllegalArgumentException} if
   *     there is no such node
   */
  public CompletionStage<Done> undrain(String node) {
    return operations.setDraining(Objects.requireNonNull(node, "node must not be null"), false);
  }

  /**
   * Changes the number of replicas of all groups, including the placement group, while they serve.
   * Each group gains or loses one replica at a time, and keeps a replica while the others have no
   * reachable quorum. {@link #status} is {@linkplain PlacementStatus#balanced balanced} when all
   * groups have the new number.
   *
   * @param replicas from 1 to 9. Three tolerate the failure of one node, and five that of two
   * @return completes when the number is stored; fails with an {@link IllegalArgumentException},
   *     and changes nothing, if the number is out of range, fewer storing nodes are up, or a group
   *     has no reachable quorum
   */
  public CompletionStage<Done> setReplicas(int replicas) {
    return operations.setReplicas(replicas);
  }

  /**
   * Changes the number of event groups while they serve, and pins it: it no longer changes by
   * itself until {@link #setGroupsAutomatically} is called.
   *
   * <p>The regrouping copies all data into new groups, at {@code
   * pekko-raft.event-store.regrouping.rate}, so the disks need room for a second copy. Requests
   * wait briefly while the new groups take over, and the old ones are then deleted. Offsets stay
   * valid. The regrouping continues after any crash, also of this node. {@link
   * PlacementStatus#layout} shows its progress, and how it has ended.
   *
   * <p>The call may be repeated: the present number, and that of a regrouping under way, are only
   * pinned.
   *
   * @param groups from {@code pekko-raft.event-store.min-groups} to 1024
   * @return completes when the regrouping has begun; fails with an {@link IllegalArgumentException}
   *     that has the reason, and changes nothing, if the number is out of range, another regrouping
   *     is under way, the cluster is degraded, or a disk lacks the room
   */
  public CompletionStage<Done> setGroups(int groups) {
    return operations.regroup(groups).thenApply(stored -> Done.done());
  }

  /**
   * Lets the number of event groups change by itself again, after {@link #setGroups} or {@link
   * #cancelRegrouping} has pinned it. The settings in {@code pekko-raft.event-store.regrouping} say
   * when it does. A regrouping under way continues.
   *
   * @return completes when the choice is stored, before a regrouping begins
   */
  public CompletionStage<Done> setGroupsAutomatically() {
    return operations.regroupAutomatically().thenApply(stored -> Done.done());
  }

  /**
   * Cancels the regrouping under way, and pins the present number of groups, so that it does not
   * begin again by itself. The old groups keep serving, and the new ones are deleted. Does nothing
   * without a regrouping.
   *
   * @return completes when the cancellation is stored; fails with an {@link
   *     IllegalArgumentException} if the new groups serve already
   */
  public CompletionStage<Done> cancelRegrouping() {
    return operations.cancelRegrouping().thenApply(stored -> Done.done());
  }

  /**
   * Stops moving replicas and leaders on all nodes, until {@link #resume} is called. Moves that
   * have begun are completed.
   */
  public CompletionStage<Done> pause() {
    return operations.setPaused(true);
  }

  /** Resumes moving replicas and leaders after {@link #pause}. */
  public CompletionStage<Done> resume() {
    return operations.setPaused(false);
  }

  /**
   * Recreates the replicas of a dead node on other nodes now, without waiting for {@code
   * pekko-raft.event-store.lost-after}. No write is lost, and the node may still return.
   *
   * @return completes when the change is stored; fails with an {@link IllegalArgumentException} if
   *     there is no such node, or it still answers
   */
  public CompletionStage<Done> declareLost(String node) {
    return operations.recovery().declareLost(Objects.requireNonNull(node, "node must not be null"));
  }

  /**
   * Finds the groups that have lost their quorum permanently, and the best remaining replica of
   * each. Changes nothing, and needs no quorum.
   *
   * @param lostNodes the nodes whose data is gone permanently
   * @return fails with an {@link IllegalArgumentException} unless {@code lostNodes} are exactly the
   *     nodes that do not answer, and with an {@link IllegalStateException} while a remaining
   *     replica of such a group does not answer
   */
  public CompletionStage<RecoveryPlan> planRecovery(Set<String> lostNodes) {
    return operations.recovery().plan(Set.copyOf(lostNodes));
  }

  /**
   * Carries out a plan of {@link #planRecovery}. <b>Acknowledged writes that the chosen replicas
   * lack are lost.</b> The lost nodes must never run with their data directories again.
   *
   * @param planId the {@link RecoveryPlan#id} of the plan for {@code lostNodes}
   * @return completes when the decision is stored, shortly before the groups serve again; fails
   *     like {@link #planRecovery}, and with an {@link IllegalArgumentException} if the plan is
   *     outdated
   */
  public CompletionStage<Done> recover(Set<String> lostNodes, String planId) {
    return operations
        .recovery()
        .recover(Set.copyOf(lostNodes), Objects.requireNonNull(planId, "planId must not be null"));
  }
}
