package io.pekkoraft.cluster.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.cluster.placement.MachineGroups;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Runs state machines on the storing nodes of a Pekko Cluster, without a list of addresses. Each
 * machine gets a Raft group of its own, a <em>machine group</em>. The placement chooses its nodes
 * and replaces its lost replicas, and status, backups and the archive include it. Thread-safe.
 *
 * <pre>{@code
 * // On each node, when it starts:
 * RaftGroup counter = ClusterRaft.get(system).init("counter", Counter::new);
 * CompletionStage<Long> sum = counter.propose(new Add(1));
 * }</pre>
 *
 * <p>The configuration must include {@code pekko-raft-cluster}, which needs neither the journal nor
 * RocksDB, or {@code pekko-raft}, which adds the journal. With {@code pekko-raft-persistence},
 * which has no cluster, each group has one replica in this actor system.
 */
public final class ClusterRaft implements Extension {
  private static final ExtensionId<ClusterRaft> ID = new ExtensionKey<>(ClusterRaft::new);

  private final ActorSystem<?> system;

  private ClusterRaft(ActorSystem<?> system) {
    this.system = system;
  }

  /** Returns this extension for an actor system. Starts nothing. */
  public static ClusterRaft get(ActorSystem<?> system) {
    return ID.apply(requireNonNull(system, "system must not be null"));
  }

  /**
   * Lets this node run a replica of a machine, and returns the machine's group. Call it once on
   * each node, at every start; a replica runs only after this call. The cluster need not have
   * formed yet. A node without a data directory gets no replica, and only sends requests.
   *
   * <p>The group is founded when as many storing nodes have made this call as the cluster keeps
   * replicas of each group, and serves a few seconds later. Requests wait for that, for up to 30 s
   * after this call. They then fail with {@link io.pekkoraft.RaftException.NotLeader}, whose
   * message says what the group waits for.
   *
   * @param name the name of the group: 1 to 128 ASCII letters, digits, '.', '-' or '_'. Names such
   *     as {@code events-0}, and those that begin with {@code raft-}, are reserved
   * @param machine creates the state machine of a replica
   * @return the group. The placement owns its peers, so it refuses to change members and to start
   *     or stop peers, and {@link RaftGroup#stop} does nothing
   * @throws IllegalArgumentException if the name is invalid or belongs to a plain group, or the
   *     machine's state cannot be restored from a snapshot
   * @throws IllegalStateException if this node has initialized the name already, or its
   *     configuration includes none of these files
   */
  public RaftGroup init(String name, Supplier<? extends StateMachine<?>> machine) {
    return init(name, machine, RaftSettings.create(system));
  }

  /**
   * Like {@link #init(String, Supplier)}, with the given settings.
   *
   * @param settings must have the node's journal and snapshot directory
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
   * Each node erases its replica when it learns of the deletion. Backups keep the group.
   *
   * @return completes with whether the group has existed, when the deletion is stored. Fails with
   *     an {@link IllegalArgumentException}, and changes nothing, if a running node has initialized
   *     the machine; and with a {@link io.pekkoraft.RaftException} if the placement group has no
   *     quorum
   * @throws IllegalArgumentException if the name is invalid or reserved
   */
  public CompletionStage<Boolean> delete(String name) {
    return groups().delete(requireNonNull(name, "name must not be null"), /* evenIfInUse= */ false);
  }

  /**
   * Like {@link #delete}, but also if nodes have initialized the machine. Their requests then fail,
   * and they may call {@link #init} again for a new, empty group.
   */
  public CompletionStage<Boolean> deleteInUse(String name) {
    return groups().delete(requireNonNull(name, "name must not be null"), /* evenIfInUse= */ true);
  }

  private MachineGroups groups() {
    return ClusterNode.machinesOf(system).orElseThrow(() -> new IllegalStateException(whyNoNode()));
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
