package io.pekkoraft.cluster.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.cluster.placement.MachineGroups;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.UpgradeStatus;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Runs replicated state machines on a Pekko Cluster, without requiring a list of node addresses.
 * Each state machine has its own Raft group, called a <em>machine group</em>. The library places
 * the group's replicas on <em>storing nodes</em> (nodes with a data directory) and replaces
 * replicas that are lost. The cluster status, backups and the archive (the continuous backup) all
 * include the group. This class is thread-safe.
 *
 * <pre>{@code
 * // On each node, when it starts:
 * RaftGroup counter = ClusterRaft.get(system).init("counter", Counter::new);
 * CompletionStage<Long> sum = counter.propose(new Add(1));
 * }</pre>
 *
 * <p>The configuration must include {@code pekko-raft-cluster}, which needs neither the replicated
 * journal nor RocksDB, or {@code pekko-raft}, which adds the journal. If it includes {@code
 * pekko-raft-persistence} instead, there is no cluster, and each group has one replica in this
 * actor system.
 */
public final class ClusterRaft implements Extension {
  private static final ExtensionId<ClusterRaft> ID = new ExtensionKey<>(ClusterRaft::new);

  private final ActorSystem<?> system;

  private ClusterRaft(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Returns this extension for the given actor system. Calling this method does not start any
   * group.
   */
  public static ClusterRaft get(ActorSystem<?> system) {
    return ID.apply(requireNonNull(system, "system must not be null"));
  }

  /**
   * Allows this node to run a replica of a state machine, and returns the state machine's group.
   * Call this method once on each node, every time the node starts, because a replica runs only
   * after this call. The cluster need not have formed yet. A node without a data directory runs no
   * replica and only sends requests.
   *
   * <p>The group is bootstrapped when the number of storing nodes that have made this call reaches
   * the cluster's number of replicas per group (3 by default). It serves requests a few seconds
   * later. During the first 30 seconds after this call, requests wait for the group. If the group
   * is still not ready after these 30 seconds plus the normal request timeout, they fail with
   * {@link io.pekkoraft.RaftException.NotLeader}, whose message explains what the group is waiting
   * for.
   *
   * @param name the name of the group: 1 to 128 ASCII letters, digits, '.', '-' or '_', other than
   *     "." and "..". The names {@code events-0}, {@code events-1} and so on, and names that begin
   *     with {@code raft-}, are reserved
   * @param machine creates the state machine for a replica
   * @return the group. Because the library manages the group's members, the returned object rejects
   *     requests to change the membership or to start or stop peers, and {@link RaftGroup#stop}
   *     does not stop the replica
   * @throws IllegalArgumentException if the name is invalid or belongs to a group that the
   *     application has spawned itself on this node, or if this is a storing node and a trial
   *     snapshot of the state machine's empty state cannot be written and read back
   * @throws IllegalStateException if this node has already initialized the name. The exception is
   *     normally also thrown if the node's configuration includes none of {@code
   *     pekko-raft-cluster}, {@code pekko-raft} and {@code pekko-raft-persistence}
   */
  public RaftGroup init(String name, Supplier<? extends StateMachine<?>> machine) {
    return init(name, machine, RaftSettings.create(system));
  }

  /**
   * Initializes a state machine like {@link #init(String, Supplier)}, using the given settings.
   *
   * @param settings the settings of the group. They must specify the same snapshot directory and
   *     the same journal plugin for the Raft log as the node's settings
   */
  public RaftGroup init(
      String name, Supplier<? extends StateMachine<?>> machine, RaftSettings settings) {
    requireNonNull(name, "name must not be null");
    requireNonNull(machine, "machine must not be null");
    requireNonNull(settings, "settings must not be null");
    return groups().init(name, machine, settings);
  }

  /**
   * Deletes a machine group that the application no longer initializes, <b>with all its data</b>.
   * Each node erases its replica when it learns of the deletion. Existing backups still contain the
   * group.
   *
   * @return a stage that completes when the deletion has been stored, with true if the group
   *     existed. If this node or another reachable node has initialized the state machine, the
   *     stage fails with an {@link IllegalArgumentException} and nothing is changed. This check can
   *     miss a very recent call of {@link #init}. The stage fails with a {@link
   *     io.pekkoraft.RaftException} if the placement group, the Raft group that records where the
   *     replicas are, has no quorum
   * @throws IllegalArgumentException if the name is invalid or reserved
   */
  public CompletionStage<Boolean> delete(String name) {
    return groups().delete(requireNonNull(name, "name must not be null"), /* evenIfInUse= */ false);
  }

  /**
   * Deletes a machine group like {@link #delete}, even if running nodes have initialized its state
   * machine. Requests from those nodes to the group then fail. The nodes may call {@link #init}
   * again to create a new, empty group.
   */
  public CompletionStage<Boolean> deleteInUse(String name) {
    return groups().delete(requireNonNull(name, "name must not be null"), /* evenIfInUse= */ true);
  }

  /**
   * Finalizes an upgrade of the library for the journal and all machine groups, as {@code ctl
   * upgrade finalize} does. <b>The nodes can then no longer be rolled back.</b> Call the method on
   * any one node. It is safe to repeat. Finalize plain groups with {@link
   * io.pekkoraft.javadsl.RaftAdmin#finalizeUpgrade}.
   *
   * @return a stage that completes with the active format version. If a node does not answer or
   *     runs an older release, nothing is changed, and the stage fails with an {@link
   *     IllegalArgumentException} that names the node. It fails with a {@link
   *     io.pekkoraft.RaftException} if the placement group has no quorum
   */
  @ApiMayChange
  public CompletionStage<Integer> finalizeUpgrade() {
    return placement()
        .upgrade()
        .finalizeUpgrade()
        .thenApplyAsync(UpgradeStatus::active, RaftDispatchers.clients(system));
  }

  private MachineGroups groups() {
    return placement().machines();
  }

  private Placement placement() {
    return ClusterNode.placementOf(system)
        .orElseThrow(() -> new IllegalStateException(whyNoNode()));
  }

  private String whyNoNode() {
    if (TestPlugins.areUsedBy(system)) {
      return "This actor system has started no node for ClusterRaft, because it uses Pekko's"
          + " persistence plugins for tests. To use both, include \"pekko-raft-cluster\" and"
          + " \"pekko-raft-test\".";
    }
    return "ClusterRaft needs the line `include classpath(\"pekko-raft-cluster\")` in the"
        + " configuration. With the journal, include \"pekko-raft\" instead, or"
        + " \"pekko-raft-persistence\" without a cluster. RaftGroup.spawn needs no include.";
  }
}
