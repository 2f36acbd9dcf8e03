package io.pekkoraft.internal.ops.status;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.internal.cluster.node.ClockStatus;
import io.pekkoraft.internal.cluster.placement.MachineGroups;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.core.common.util.CachedRequest;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.EntityTraffic;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.projection.admin.ProjectionMonitor;
import io.pekkoraft.internal.store.scrub.ScrubStatus;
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

/** Collects the {@link ClusterStatus}, on any node. Thread-safe. */
public final class ClusterMonitor implements Extension {
  private static final ExtensionKey<ClusterMonitor> ID = new ExtensionKey<>(ClusterMonitor::new);
  private static final Duration MAX_STATUS_AGE = Duration.ofSeconds(1);
  private static final Duration MAX_DISK_AGE = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final CachedRequest<ClusterStatus> status;
  private final CachedRequest<Optional<Disk>> disk;
  private final TrafficWindow traffic = new TrafficWindow();
  private volatile Optional<Placed> placed = Optional.empty();

  /**
   * The groups whose members the placement chooses.
   *
   * @param placement empty without a cluster, and while this node knows no placement
   * @param store empty in a cluster without the journal
   */
  @InternalApi
  public record Placed(
      IntSupplier replicas,
      Supplier<Map<String, NodeRoster.Entry>> roster,
      MachineGroups machines,
      Supplier<Optional<CompletionStage<PlacementStatus>>> placement,
      Optional<Store> store) {}

  /** The parts of the status that only the event store has. */
  @InternalApi
  public record Store(
      GroupLayout layout,
      ProjectionMonitor projections,
      Supplier<Optional<ArchiveStatus>> archive) {}

  private ClusterMonitor(ActorSystem<?> system) {
    this.system = system;
    this.status =
        new CachedRequest<>(
            SystemClock.of(system), MAX_STATUS_AGE, () -> collect(projectionProblems()));
    this.disk =
        new CachedRequest<>(
            SystemClock.of(system),
            MAX_DISK_AGE,
            () ->
                CompletableFuture.supplyAsync(
                    () -> DiskUsage.of(system), RaftDispatchers.blocking(system)));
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

  /** Returns the monitor of an actor system. It starts no groups. */
  public static ClusterMonitor get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Asks all peers and nodes. It needs no quorum. A peer or node that does not answer within 2 s
   * counts as down. Calls within one second share their result.
   */
  public CompletionStage<ClusterStatus> status() {
    return status.get();
  }

  /** The names of the groups in the {@link #status}, without asking them. */
  public List<String> groupNames() {
    return groupNames(placedNow());
  }

  private List<String> groupNames(PlacedGroups groups) {
    return groups.and(ExplanationCollector.localGroups(system));
  }

  /**
   * The event groups, the placement group and the machine groups that serve; empty until they have
   * started on this node.
   */
  public List<String> placedGroups() {
    return placedNow().names();
  }

  private PlacedGroups placedNow() {
    return new PlacedGroups(
        placed.map(it -> it.store().map(store -> store.layout().count()).orElse(0)),
        placed.map(it -> it.machines().states()).orElse(Collections.emptySortedMap()));
  }

  /** Empty unless this node runs the event store. */
  public Optional<ProjectionMonitor> projections() {
    return placed.flatMap(Placed::store).map(Store::projections);
  }

  /** Whether the event store has started on this node. */
  public boolean hasEventStore() {
    return placed.flatMap(Placed::store).isPresent();
  }

  /** Empty on a node that runs only plain groups, because it does not compare the clocks. */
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
   * Like {@link #status}, but with no answer from before this call. It decides whether a node may
   * stop, which does not depend on projections, so it leaves their problems out.
   */
  public CompletionStage<ClusterStatus> freshStatus() {
    return collect(CompletableFuture.completedStage(List.of()));
  }

  private CompletionStage<List<Problem>> projectionProblems() {
    return projections()
        .map(ProjectionMonitor::problems)
        .orElse(CompletableFuture.completedStage(List.of()));
  }

  private CompletionStage<ClusterStatus> collect(CompletionStage<List<Problem>> ofProjections) {
    serveOtherNodes();
    var groups = placedNow();
    return new StatusCollector(system, placed, groups, this::usage)
        .collect(groupNames(groups), ofProjections);
  }

  /** The transport may start after this extension, so this method is called repeatedly. */
  private void serveOtherNodes() {
    RaftNode.find(system)
        .ifPresent(
            node ->
                node.serve(
                    StatusCollector.SERVICE,
                    (request, timeout) ->
                        usage().thenApply(own -> StatusReply.success(own.encode()))));
  }

  private CompletionStage<NodeUsage> usage() {
    var recent =
        traffic.recent(SystemClock.of(system).nanoTime(), EntityTraffic.get(system).snapshot());
    var isOpen = RaftNode.find(system).filter(RaftNode::isOpenToAnyone).isPresent();
    var gate = PeerRegistry.get(system).gate();
    if (IncludedConfigs.isWithoutJournal(system.settings().config())) {
      return disk.get()
          .thenApply(
              own ->
                  new NodeUsage(
                      own,
                      recent,
                      List.of(),
                      isOpen,
                      clock(),
                      List.of(),
                      Optional.empty(),
                      gate.refusal()));
    }
    return disk.get()
        .thenApply(
            own ->
                new NodeUsage(
                    own,
                    recent,
                    QueryUsage.of(system),
                    isOpen,
                    clock(),
                    ScrubStatus.get(system).disputed(),
                    ScrubStatus.get(system).late(),
                    gate.refusal()));
  }

  private void sampleTraffic() {
    traffic.sample(SystemClock.of(system).nanoTime(), EntityTraffic.get(system).snapshot());
  }
}
