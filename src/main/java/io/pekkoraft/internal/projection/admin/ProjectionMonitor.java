package io.pekkoraft.internal.projection.admin;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Listing;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo;
import io.pekkoraft.internal.cluster.placement.cluster.NodeRoster;
import io.pekkoraft.internal.core.common.util.CachedRequest;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import io.pekkoraft.internal.projection.admin.InstanceReports.OnNode;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.view.LocalInstances;
import io.pekkoraft.internal.projection.view.OffsetInspector;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Collects the status of projections, on any node. The groups know their offsets and pauses, and
 * only the nodes know which instances run or fail. Monitoring polls the list of projections, so
 * that list uses stale reads, which need no round of messages to a quorum. Thread-safe.
 */
public final class ProjectionMonitor {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration MAX_AGE = Duration.ofSeconds(1);

  private final ActorSystem<?> system;
  private final Placement placement;
  private final EventClient client;

  /** The request is the name by which the caller knows the node. */
  private final TypedService<String, InstanceReports> ofOneNode;

  private final TypedService<Empty, InstanceReports> ofAllNodes;
  private final CachedRequest<Listing> overview;

  /** Keeps a projection listed while its group does not answer. */
  private volatile Set<String> lastNames = Set.of();

  private volatile List<Problem> lastProblems = List.of();

  /** Begins to answer the other nodes. */
  public ProjectionMonitor(ActorSystem<?> system, Placement placement, EventClient client) {
    this.system = system;
    this.placement = placement;
    this.client = client;
    this.ofOneNode =
        new TypedService<>(
            placement.node(),
            "raft-own-projections/1",
            String.class,
            InstanceReports.class,
            this::ownReports);
    this.ofAllNodes =
        new TypedService<>(
            placement.node(),
            "raft-all-projections/1",
            Empty.class,
            InstanceReports.class,
            request -> askEachNode());
    this.overview =
        new CachedRequest<>(SystemClock.of(system), MAX_AGE, () -> list(/* showsData= */ false));
  }

  /** For callers without the admin token. Calls within one second share their result. */
  public CompletionStage<Listing> overview() {
    return overview.get();
  }

  /**
   * @param showsData whether the result may have texts of the application
   */
  public CompletionStage<Listing> list(boolean showsData) {
    var layout = client.layout();
    var stored = new ConcurrentHashMap<String, ProjectionState>();
    var silent = new ConcurrentSkipListSet<>(layout.numbers());
    var answers = new ArrayList<CompletionStage<Void>>();
    for (var group : layout.numbers()) {
      var request = new ListProjections(layout.firstSliceOf(group), /* mayBeStale= */ true);
      answers.add(
          client
              .ask(request, TIMEOUT)
              .thenAccept(
                  states -> {
                    states.forEach(state -> stored.put(state.name(), state));
                    silent.remove(group);
                  }));
    }
    return CompletionStages.all(answers)
        .exceptionally(someAreSilent -> List.of())
        .thenCombine(askNodes(), (done, nodes) -> nodes)
        .thenComposeAsync(
            nodes -> {
              var names = new TreeSet<>(lastNames);
              names.removeIf(it -> !silent.contains(layout.numberOfId(ProjectionIds.idOf(it))));
              names.addAll(stored.keySet());
              nodes.reports().forEach(report -> names.add(report.name()));
              lastNames = names;
              var diagnosis = diagnosis(nodes, showsData, /* mayBeStale= */ true);
              var statuses =
                  names.stream()
                      .map(it -> diagnosis.status(it, Optional.ofNullable(stored.get(it))));
              var groups = silent.stream().map(Placement::groupName).toList();
              return CompletionStages.all(statuses.toList())
                  .thenApply(all -> new Listing(all, groups, nodes.silentNodes()));
            },
            RaftDispatchers.clients(system));
  }

  /** The status of one projection, with the texts of the application. */
  public CompletionStage<ProjectionStatus> status(ProjectionState stored) {
    return askNodes()
        .thenComposeAsync(
            nodes ->
                diagnosis(nodes, true, /* mayBeStale= */ false)
                    .status(stored.name(), Optional.of(stored)),
            RaftDispatchers.clients(system));
  }

  /** The problems of all projections. It needs no quorum. */
  public CompletionStage<List<Problem>> problems() {
    return askNodes()
        .thenCombine(
            storedProblems(),
            (nodes, stored) -> Stream.concat(nodes.problems().stream(), stored.stream()).toList());
  }

  /** A silent group must not delay the status of the cluster, so the last answer stands in. */
  private CompletionStage<List<Problem>> storedProblems() {
    var answer =
        overview()
            .thenAccept(
                listing ->
                    lastProblems =
                        listing.projections().stream()
                            .flatMap(it -> ProjectionProblems.of(it).stream())
                            .toList());
    return SystemClock.of(system)
        .orTimeout(answer.toCompletableFuture(), MAX_AGE)
        .handle((done, failure) -> lastProblems);
  }

  private ProjectionDiagnosis diagnosis(
      InstanceReports nodes, boolean showsData, boolean mayBeStale) {
    return new ProjectionDiagnosis(
        nodes,
        new OffsetInspector(system, client, TIMEOUT, mayBeStale),
        DeletionDiagnosis.begin(client, TIMEOUT),
        showsData);
  }

  /**
   * Nodes without a data directory are not connected to each other, so they let another node ask.
   */
  private CompletionStage<InstanceReports> askNodes() {
    if (placement.node().isEmpty()) {
      return ownReports("local");
    } else if (Placement.hasDataDir(system)) {
      return askEachNode();
    }
    var self = placement.node().get();
    var other =
        placement.roster().values().stream()
            .map(NodeRoster.Entry::address)
            .filter(it -> !it.equals(self.address()) && self.isReachable(it))
            .findFirst();
    return ofAllNodes
        .call(other, new Empty(), TIMEOUT.plusSeconds(1))
        .exceptionallyCompose(failure -> askEachNode());
  }

  private CompletionStage<InstanceReports> askEachNode() {
    var self = placement.node().orElseThrow();
    var answers = new ArrayList<CompletionStage<InstanceReports>>();
    var knowsMembers = false;
    for (var entry : placement.roster().entrySet()) {
      var node = entry.getValue();
      var silent = InstanceReports.silent(entry.getKey());
      knowsMembers |=
          node.address().equals(self.address())
              && node.info().membership() == NodeInfo.Membership.MEMBER;
      if (!node.hasStopped()) {
        answers.add(
            self.isReachable(node.address())
                ? ofOneNode
                    .call(Optional.of(node.address()), entry.getKey(), TIMEOUT)
                    .exceptionally(failure -> silent)
                : completedStage(silent));
      }
    }
    if (!knowsMembers) {
      answers.add(completedStage(InstanceReports.silent("(members not known yet)")));
    }
    return CompletionStages.all(answers).thenApply(InstanceReports::union);
  }

  private CompletionStage<InstanceReports> ownReports(String ownName) {
    var own = LocalInstances.get(system).reports().stream().map(it -> new OnNode(ownName, it));
    return completedStage(new InstanceReports(own.toList(), List.of()));
  }
}
