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
 * Shows and controls the placement, which is the assignment of the replicas of Raft groups to
 * cluster nodes. These groups include those of the event store (the replicated journal). The admin
 * HTTP routes use this class. It is thread-safe, and works on any node of the cluster, except that
 * {@link #recover} may need a node with a data directory.
 *
 * <p>Replicas are moved to new nodes and away from lost nodes automatically. An operator can use
 * this class to intervene, for example to empty a node before removing it. A node normally counts
 * as lost when it has not responded for {@code pekko-raft.placement.lost-after}, provided that a
 * majority of the nodes with replicas still responds.
 *
 * <p>The placement is itself stored in a Raft group, the <em>placement group</em>. Except for
 * {@link #recover}, the methods that make a change return a stage that fails with a {@link
 * io.pekkoraft.RaftException} if the placement group has no quorum. If the group has a quorum but
 * has not stored a placement yet, the stage fails with an {@link IllegalStateException}. The first
 * placement is stored after Pekko Raft has started on enough nodes ({@code
 * pekko-raft.placement.replicas}).
 */
public final class PlacementAdmin {
  private final PlacementOperations operations;

  private PlacementAdmin(PlacementOperations operations) {
    this.operations = operations;
  }

  /**
   * Returns a {@code PlacementAdmin} for the actor system. This starts Pekko Raft on this node if
   * it is not running yet.
   *
   * @throws IllegalStateException if the actor system runs without Pekko Cluster
   */
  public static PlacementAdmin of(ActorSystem<?> system) {
    return Node.get(system)
        .placement()
        .operations()
        .map(PlacementAdmin::new)
        .orElseThrow(() ->
            new IllegalStateException(
                "This node runs without Pekko Cluster, so it has no placement. Include"
                    + " pekko-raft or pekko-raft-cluster in the configuration to run on a Pekko"
                    + " Cluster."));
  }

  /**
   * Returns the replicas and leaders on each node, and the replicas that are being moved.
   *
   * @throws IllegalStateException if this node has not received the placement yet
   */
  public CompletionStage<PlacementStatus> status() {
    return operations.status();
  }

  /**
   * Moves all replicas of a node to other nodes, so that the node can be stopped permanently. When
   * all replicas have moved, {@link #status} normally shows the node as {@link
   * PlacementStatus.State#DRAINED}. Until the node is stopped, it can still read and write through
   * the other nodes.
   *
   * @param node the name of the node, as set in {@code pekko-raft.placement.node-name}
   * @return a stage that completes when the change is stored, which is before the replicas move. It
   *     fails with an {@link IllegalArgumentException} if there is no such node, or if the node is
   *     lost
   */
  public CompletionStage<Done> drain(String node) {
    return operations.setDraining(Objects.requireNonNull(node, "node must not be null"), true);
  }

  /**
   * Reverts {@link #drain}, so that the node may hold replicas again.
   *
   * @param node the name of the node, as set in {@code pekko-raft.placement.node-name}
   * @return a stage that completes when the change is stored. It fails with an {@link
   *     IllegalArgumentException} if there is no such node, or if the node is lost
   */
  public CompletionStage<Done> undrain(String node) {
    return operations.setDraining(Objects.requireNonNull(node, "node must not be null"), false);
  }

  /**
   * Changes the number of replicas of all groups while the groups keep serving requests. This
   * includes the placement group. However, that group keeps at least five replicas if the event
   * store has several Raft groups and at least five nodes can hold replicas. Each group gains or
   * loses one replica at a time. A replica is not removed while the group's other replicas have no
   * reachable quorum. {@link #status} is {@linkplain PlacementStatus#balanced balanced} only when
   * the change is complete in all groups.
   *
   * @param replicas the new number, from 1 to 9. Three replicas tolerate the failure of one node,
   *     and five tolerate the failure of two nodes
   * @return a stage that completes when the number is stored. It fails with an {@link
   *     IllegalArgumentException}, and nothing is changed, if the number is out of range. A number
   *     that differs from the current number is also rejected if fewer than {@code replicas} nodes
   *     with a data directory (the directory in which a node stores its replicas) are up and not
   *     draining, or if a group has no reachable quorum
   */
  public CompletionStage<Done> setReplicas(int replicas) {
    return operations.setReplicas(replicas);
  }

  /**
   * Pauses the moving of replicas and leaders in the whole cluster until {@link #resume} is called.
   * Moves that have already started continue.
   */
  public CompletionStage<Done> pause() {
    return operations.setPaused(true);
  }

  /** Resumes moving replicas and leaders after {@link #pause}. */
  public CompletionStage<Done> resume() {
    return operations.setPaused(false);
  }

  /**
   * Re-creates the replicas of a dead node on other nodes now, without waiting for {@code
   * pekko-raft.placement.lost-after}. No write is lost, and the node may still return later.
   *
   * @return a stage that completes when the change is stored. It fails with an {@link
   *     IllegalArgumentException} if there is no such node, or if the node still responds and has
   *     every data directory that the placement lists for it
   */
  public CompletionStage<Done> declareLost(String node) {
    return operations.recovery().declareLost(Objects.requireNonNull(node, "node must not be null"));
  }

  /**
   * Plans a recovery from the permanent loss of nodes. The plan normally lists all groups that have
   * lost their quorum, and the best remaining replica of each group. This method changes nothing
   * and needs no quorum. Pass the plan's id to {@link #recover} to execute it.
   *
   * @param lostNodes the names of the nodes whose data is permanently lost. They must include every
   *     node with a data directory that does not respond, unless an earlier recovery has already
   *     named that node
   * @return the plan. The stage fails with an {@link IllegalArgumentException} if such a node is
   *     missing from {@code lostNodes}, if a named node is unknown, or if a named node still
   *     responds and has every data directory that the placement lists for it. The stage normally
   *     fails with an {@link IllegalStateException} if a remaining replica of an affected group
   *     does not respond
   */
  public CompletionStage<RecoveryPlan> planRecovery(Set<String> lostNodes) {
    return operations.recovery().plan(Set.copyOf(lostNodes));
  }

  /**
   * Executes a plan from {@link #planRecovery}, so that each group in the plan continues from the
   * replica that the plan has chosen, if the group has a replica left. <b>Acknowledged writes that
   * are missing from the chosen replicas are lost.</b> The nodes in {@code lostNodes} must never be
   * started with their old data directories again.
   *
   * @param planId the {@link RecoveryPlan#id} of the plan for {@code lostNodes}
   * @return a stage that completes when the decision is stored, which is shortly before the groups
   *     serve requests again. It fails in the same cases as {@link #planRecovery}. It also fails
   *     with an {@link IllegalArgumentException} if the plan is outdated, for example because
   *     {@code planRecovery} would now return a different plan, and with an {@link
   *     IllegalStateException} if the plan includes the placement group but this node has no data
   *     directory
   */
  public CompletionStage<Done> recover(Set<String> lostNodes, String planId) {
    return operations
        .recovery()
        .recover(Set.copyOf(lostNodes), Objects.requireNonNull(planId, "planId must not be null"));
  }
}
