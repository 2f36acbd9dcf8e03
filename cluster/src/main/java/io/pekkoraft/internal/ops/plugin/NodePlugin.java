package io.pekkoraft.internal.ops.plugin;

import io.micrometer.core.instrument.MeterRegistry;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.recovery.backup.BackupContributor;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Adds a service, such as the replicated journal, to a node: its start, backup content, status,
 * metrics and HTTP routes. Each method's default adds nothing.
 *
 * <p>The setting {@value #SETTING} names the class, which needs a public constructor that takes the
 * {@code ActorSystem}. An actor system has one instance, even if it runs no node, so the
 * constructor must start nothing. The methods for status, metrics and routes may be called on any
 * thread, before the node has started.
 *
 * <p>Micrometer and Pekko HTTP are optional. An implementation must load their classes only in
 * {@link #registerMeters} and {@link #routes}.
 */
public interface NodePlugin extends Extension {
  String SETTING = "pekko-raft-node-plugin";

  /** Returns the configured plug-in, or a plug-in that adds nothing. */
  static NodePlugin of(ActorSystem<?> system) {
    return PluginLoader.ID.apply(system);
  }

  // The start, in the order of the calls.

  /**
   * Returns true if the node starts with the actor system, and not on first use.
   *
   * @param byDefault the decision for a node that runs only machine groups
   */
  default boolean startsWithSystem(boolean byDefault) {
    return byDefault;
  }

  /** Runs {@code startNode}. Called only if the node starts with the actor system. */
  default void aroundStart(Runnable startNode) {
    startNode.run();
  }

  /** Validates the plug-in's settings, before any file is opened, and defines its event groups. */
  default Placement.Setup configure(int replicas, PeerSettings raft) {
    return Placement.Setup.withoutEventGroups(replicas, raft);
  }

  /** Checks what the plug-in needs to store data. Called only on a node that stores real files. */
  default void checkStorage() {}

  /** Starts the services that must not miss an election. */
  default void beforePeers(Placement placement) {}

  /** Starts the services that need running peers, and returns the plug-in's part of a backup. */
  default Optional<BackupContributor> afterPeers(ClusterNode cluster, MachineSnapshots machines) {
    return Optional.empty();
  }

  // The status.

  /** Returns what this node reports to each node that collects the status. Must not block. */
  default PluginUsage usage() {
    return PluginUsage.NONE;
  }

  /** Adds the state of the plug-in's files to the measured sizes. May block. */
  default Disk disk(Disk measured) {
    return measured;
  }

  default Optional<ArchiveStatus> archive() {
    return Optional.empty();
  }

  /** Returns problems of the whole cluster that have no effect on whether a node may stop. */
  default CompletionStage<List<Problem>> problems() {
    return CompletableFuture.completedStage(List.of());
  }

  // The metrics and the admin interface.

  /**
   * Registers the plug-in's meters, and returns its polls. The node repeats each poll for as long
   * as it runs. The result of a poll updates gauges, and all these updates run in one actor.
   */
  default List<Supplier<CompletionStage<Runnable>>> registerMeters(MeterRegistry registry) {
    return List.of();
  }

  /**
   * Returns routes below {@code /raft}. They receive the requests that the node's routes reject.
   */
  default List<Route> routes() {
    return List.of();
  }

  /** Returns the paths whose routes limit the size of a request body themselves. */
  default Set<String> pathsWithOwnBodyLimit() {
    return Set.of();
  }

  /** Returns a stage that fails if an operator must not execute the plan now. */
  default CompletionStage<?> checkRecovery(RecoveryPlan plan) {
    return CompletableFuture.completedStage(plan);
  }
}
