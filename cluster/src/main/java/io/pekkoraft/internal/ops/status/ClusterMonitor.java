package io.pekkoraft.internal.ops.status;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.node.ClockStatus;
import io.pekkoraft.internal.cluster.placement.MachineGroups;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.CachedRequest;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.CertificateExpiry;
import io.pekkoraft.internal.core.group.EntityTraffic;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.annotation.InternalApi;
import org.apache.pekko.pattern.StatusReply;

/**
 * The extension that collects the {@link ClusterStatus} for the web console, the command-line tool
 * ({@code pekko-raft ctl}) and the metrics. It can be used on any node. It also responds to the
 * requests with which other nodes ask for the disk usage and traffic of this node. This class is
 * thread-safe.
 */
public final class ClusterMonitor implements Extension {
  private static final ExtensionKey<ClusterMonitor> ID = new ExtensionKey<>(ClusterMonitor::new);
  private static final Duration MAX_STATUS_AGE = Duration.ofSeconds(1);
  private static final Duration MAX_DISK_AGE = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final NodePlugin plugin;
  private final CachedRequest<ClusterStatus> status;
  private final CachedRequest<Optional<Disk>> disk;
  private final TrafficWindow traffic = new TrafficWindow();
  private volatile Optional<Placed> placed = Optional.empty();

  /**
   * The sources of status information about the <em>placed</em> groups, which are the Raft groups
   * whose replicas the library assigns to nodes. These are the event groups (which store the
   * entities), the machine groups (which run an application's state machine) and the placement
   * group (which records the assignment).
   *
   * @param replicas supplies the number of replicas that a placed group should normally have
   * @param roster supplies the known nodes, by name
   * @param placement supplies the status of the assignment. The result is empty if this node is not
   *     part of a cluster, or does not know the assignment yet
   * @param eventGroups the number of event groups, which may be 0
   */
  @InternalApi
  public record Placed(
      IntSupplier replicas,
      Supplier<Map<String, NodeRoster.Entry>> roster,
      MachineGroups machines,
      Supplier<Optional<CompletionStage<PlacementStatus>>> placement,
      int eventGroups) {}

  private ClusterMonitor(ActorSystem<?> system) {
    this.system = system;
    this.plugin = NodePlugin.of(system);
    this.status =
        new CachedRequest<>(
            SystemClock.of(system), MAX_STATUS_AGE, () -> collect(plugin.problems()));
    this.disk =
        new CachedRequest<>(
            SystemClock.of(system),
            MAX_DISK_AGE,
            () ->
                CompletableFuture.supplyAsync(
                    () -> DiskUsage.of(system).map(plugin::disk),
                    RaftDispatchers.blocking(system)));
    sampleTraffic();
    system
        .scheduler()
        .scheduleWithFixedDelay(
            TrafficWindow.SAMPLE_INTERVAL,
            TrafficWindow.SAMPLE_INTERVAL,
            this::sampleTraffic,
            RaftDispatchers.clients(system));
    serveOtherNodes();
  }

  /** Returns the monitor of an actor system. Calling this method does not start any Raft groups. */
  public static ClusterMonitor get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Returns the status of the cluster, which is collected by querying all peers and nodes. No
   * quorum is needed. The collection normally waits at most 2 seconds for the response of a peer or
   * node, and then continues without it. Calls within one second normally share the same result.
   */
  public CompletionStage<ClusterStatus> status() {
    return status.get();
  }

  /**
   * Returns the names of the groups that {@link #status} reports on, without querying the groups.
   */
  public List<String> groupNames() {
    return groupNames(placedNow());
  }

  private List<String> groupNames(PlacedGroups groups) {
    return groups.and(ExplanationCollector.localGroups(system));
  }

  /**
   * Returns the names of the event groups, the placement group and the machine groups (see {@link
   * Placed}), except for machine groups that are still being created. The list is empty until
   * {@link #include} has been called during the start of the node.
   */
  public List<String> placedGroups() {
    return placedNow().names();
  }

  private PlacedGroups placedNow() {
    return new PlacedGroups(
        placed.map(Placed::eventGroups),
        placed.map(it -> it.machines().states()).orElse(Collections.emptySortedMap()));
  }

  /** Returns the number of event groups, or 0 until the node has started. */
  public int eventGroupCount() {
    return placed.map(Placed::eventGroups).orElse(0);
  }

  /**
   * Returns how the clock of this node compares with the clocks of the other nodes. The result is
   * empty unless {@link #include} has been called, because only a node that takes part in the
   * placement of groups (see {@link Placed}) compares clocks.
   */
  @InternalApi
  public Optional<ClockStatus> clock() {
    return placed.map(it -> ClockStatus.of(ClusterClock.get(system)));
  }

  @InternalApi
  public void include(Placed groups) {
    placed = Optional.of(groups);
    serveOtherNodes();
  }

  /**
   * Like {@link #status}, but queries the peers again instead of returning a cached status. The
   * result is used to decide whether a node may be stopped. That decision does not depend on the
   * {@linkplain NodePlugin#problems plug-in's problems}, so they are omitted.
   */
  public CompletionStage<ClusterStatus> freshStatus() {
    return collect(CompletableFuture.completedStage(List.of()));
  }

  private CompletionStage<ClusterStatus> collect(CompletionStage<List<Problem>> ofPlugin) {
    serveOtherNodes();
    var groups = placedNow();
    return new StatusCollector(system, placed, groups, this::usage)
        .collect(groupNames(groups), ofPlugin);
  }

  /**
   * Registers the service through which other nodes request the {@link NodeUsage} of this node.
   * This method is called repeatedly, because {@link RaftNode}, which receives these requests, may
   * start after this extension.
   */
  private void serveOtherNodes() {
    RaftNode.find(system)
        .ifPresent(node ->
            node.serve(
                StatusCollector.SERVICE,
                (request, timeout) -> usage().thenApply(own -> StatusReply.success(own.encode()))));
  }

  private CompletionStage<NodeUsage> usage() {
    var recent =
        traffic.recent(SystemClock.of(system).nanoTime(), EntityTraffic.get(system).snapshot());
    var isOpen = RaftNode.find(system).filter(RaftNode::isOpenToAnyone).isPresent();
    var gate = PeerRegistry.get(system).gate();
    return disk.get()
        .thenCombine(
            CertificateExpiry.get(system).warning(),
            (own, certificateWarning) -> {
              var added = plugin.usage();
              return new NodeUsage(
                  own,
                  recent,
                  added.queries(),
                  isOpen,
                  clock(),
                  added.disputedGroups(),
                  added.lateScrub(),
                  gate.refusal(),
                  Optional.of(SharedSettings.of(system.settings().config())),
                  added.viewsBlockingErasure(),
                  certificateWarning,
                  added.returnedData());
            });
  }

  private void sampleTraffic() {
    traffic.sample(SystemClock.of(system).nanoTime(), EntityTraffic.get(system).snapshot());
  }
}
