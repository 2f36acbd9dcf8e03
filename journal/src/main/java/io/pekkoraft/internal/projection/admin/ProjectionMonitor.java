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
 * Collects the status of projections. It can be used on any node.
 *
 * <p>The status has two sources. The Raft groups of the event store hold the offsets and pauses,
 * and only the nodes can report which instances (the parts of a projection, one for each {@code
 * ProjectionId}) are running or failing. This class queries both, and {@link ProjectionDiagnosis}
 * combines the responses.
 *
 * <p>Monitoring systems poll the list of projections, so the list is built from stale reads, which
 * do not need a round of messages to a quorum. This class is thread-safe.
 */
public final class ProjectionMonitor {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration MAX_AGE = Duration.ofSeconds(1);

  private final ActorSystem<?> system;
  private final Placement placement;
  private final EventClient client;

  /**
   * The service that returns the reports of the instances on one node. The request is the name by
   * which the caller knows that node. The node labels its reports with this name.
   */
  private final TypedService<String, InstanceReports> ofOneNode;

  private final TypedService<Empty, InstanceReports> ofAllNodes;
  private final CachedRequest<Listing> overview;

  /**
   * The names of the projections in the previous listing. They keep a projection listed while the
   * group that stores it does not respond.
   */
  private volatile Set<String> lastNames = Set.of();

  private volatile List<Problem> lastProblems = List.of();

  /** Creates the monitor, and starts responding to the requests of other nodes. */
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

  /**
   * Returns the status of all projections without details that could reveal application data, such
   * as exception messages. It is used, for example, for HTTP clients that are not authorized to
   * read such data. The result is cached for one second.
   */
  public CompletionStage<Listing> overview() {
    return overview.get();
  }

  /**
   * Returns the status of all projections, and the names of the groups and nodes that have not
   * responded.
   *
   * @param showsData true if the result may include text that could reveal application data, such
   *     as exception messages and tags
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
              .thenAccept(states -> {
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

  /**
   * Returns the status of one projection, including text that could reveal application data, such
   * as exception messages.
   */
  public CompletionStage<ProjectionStatus> status(ProjectionState stored) {
    return askNodes()
        .thenComposeAsync(
            nodes ->
                diagnosis(nodes, true, /* mayBeStale= */ false)
                    .status(stored.name(), Optional.of(stored)),
            RaftDispatchers.clients(system));
  }

  /** Returns the problems of all projections. No quorum is needed. */
  public CompletionStage<List<Problem>> problems() {
    return askNodes()
        .thenCombine(
            storedProblems(),
            (nodes, stored) -> Stream.concat(nodes.problems().stream(), stored.stream()).toList());
  }

  /**
   * Returns the problems that follow from the stored state of the projections. If the listing takes
   * longer than one second or fails, the previous result is returned, because an unresponsive group
   * must not delay the cluster status.
   */
  private CompletionStage<List<Problem>> storedProblems() {
    var answer =
        overview()
            .thenAccept(listing ->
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
   * Collects the instance reports of all nodes. Nodes without a data directory (local storage for
   * Raft groups) hold no replicas, and are not necessarily connected to each other. Such a node
   * therefore asks another node to collect the reports on its behalf.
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
