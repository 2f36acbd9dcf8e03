package io.pekkoraft.internal.node.operator;

import io.pekkoraft.internal.cluster.placement.PlacementOperations;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import io.pekkoraft.internal.node.Node;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Shows and controls the placement: which nodes hold the replicas of the event groups. It works on
 * any node. Thread-safe.
 *
 * <p>Replicas move to new nodes and away from lost ones automatically. The future of each change
 * fails with a {@link io.pekkoraft.RaftException} if the Raft group that stores the placement has
 * no quorum. It fails with an {@link IllegalStateException} until the event store has started on
 * enough nodes ({@code pekko-raft.placement.replicas}).
 */
public final class PlacementAdmin {
  private final PlacementOperations operations;

  private PlacementAdmin(PlacementOperations operations) {
    this.operations = operations;
  }

  /**
   * Starts the event store if it does not run yet.
   *
   * @throws IllegalStateException if the actor system runs without a Pekko Cluster
   */
  public static PlacementAdmin of(ActorSystem<?> system) {
    return Node.get(system)
        .placement()
        .operations()
        .map(PlacementAdmin::new)
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "This node runs without Pekko Cluster, so it has no placement. Include"
                        + " pekko-raft or pekko-raft-cluster in the configuration to run on a Pekko"
                        + " Cluster."));
  }

  /**
   * The replicas and leaders on each node, and the replicas that are being moved.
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
   * @param node the name of the node, {@code pekko-raft.placement.node-name}
   * @return completes when the change is stored, before the replicas move; fails with an {@link
   *     IllegalArgumentException} if there is no such node
   */
  public CompletionStage<Done> drain(String node) {
    return operations.setDraining(Objects.requireNonNull(node, "node must not be null"), true);
  }

  /**
   * Reverts {@link #drain}: the node may have replicas again.
   *
   * @param node the name of the node, {@code pekko-raft.placement.node-name}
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
   * pekko-raft.placement.lost-after}. No write is lost, and the node may still return.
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
