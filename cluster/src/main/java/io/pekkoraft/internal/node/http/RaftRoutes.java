package io.pekkoraft.internal.node.http;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.cluster.placement.driver.InternalGroups;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.NodeAddress;
import io.pekkoraft.internal.ops.adminapi.GroupApi;
import io.pekkoraft.internal.ops.adminapi.GroupApi.ChangeMembers;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupExplanation;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupMembers;
import io.pekkoraft.internal.ops.adminapi.GroupApi.PeerStatus;
import io.pekkoraft.internal.ops.adminapi.GroupApi.SkipRequest;
import io.pekkoraft.internal.ops.adminapi.GroupApi.SnapshotPositions;
import io.pekkoraft.internal.ops.adminapi.GroupApi.SnapshotRequest;
import io.pekkoraft.internal.ops.adminapi.GroupApi.TransferRequest;
import io.pekkoraft.internal.ops.adminapi.GroupApi.Transferred;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.javadsl.RaftAdmin;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes that show the status of a Raft group and administer the group. They delegate to
 * the group's {@link RaftAdmin}. A peer is one member of a group.
 *
 * <pre>
 *   GET  /raft/status       returns the status of the leader, or of one peer with ?peer=p2
 *   GET  /raft/explain      explains why peers are making no progress
 *   GET  /raft/members      returns the members of the group and the version of the configuration
 *   POST /raft/members      changes the members
 *   POST /raft/address      changes the address of a peer
 *   POST /raft/transfer     transfers leadership
 *   POST /raft/snapshot     makes one peer, or all peers that respond, take a snapshot
 *   POST /raft/skip-entry   makes all peers skip a command that none of them can apply
 * </pre>
 *
 * <p>When the routes are obtained through {@code RaftManagement}, they serve all groups of a node.
 * If the node has several groups, a query parameter such as {@code ?group=events-7} selects the
 * group. The exception is {@code skip-entry}, which names the group in its body. The routes of
 * {@link UpgradeRoute} are included.
 */
public final class RaftRoutes extends AdminDirectives {
  /**
   * How long to wait for a peer to take a snapshot. The value is below Pekko HTTP's default request
   * timeout, so that the client receives the error of the snapshot request instead of a generic
   * HTTP timeout.
   */
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(15);

  private static final Comparator<RaftStatus> LEADER_FIRST =
      Comparator.comparing(RaftStatus::isLeader)
          .thenComparing(RaftStatus::term)
          .thenComparing(RaftStatus::lastIndex)
          .reversed();

  private final Supplier<List<String>> names;
  private final Function<String, RaftAdmin> admins;
  private final Predicate<String> isPlaced;
  private final Function<PeerId, CompletionStage<Done>> spawn;

  private RaftRoutes(
      Supplier<List<String>> names,
      Function<String, RaftAdmin> admins,
      Predicate<String> isPlaced,
      Function<PeerId, CompletionStage<Done>> spawn) {
    this.names = names;
    this.admins = admins;
    this.isPlaced = isPlaced;
    this.spawn = spawn;
  }

  /**
   * Creates the routes for all groups of a node. The groups are looked up for each request, so
   * groups that start later are included.
   */
  static Route ofAllGroups(ActorSystem<?> system) {
    var monitor = ClusterMonitor.get(system);
    var admins = new ConcurrentHashMap<String, RaftAdmin>();
    Function<String, RaftAdmin> create =
        name -> InternalGroups.located(system, name, RaftSettings.create(system)).admin();
    return new RaftRoutes(
            monitor::groupNames,
            name -> admins.computeIfAbsent(name, create),
            name -> monitor.placedGroups().contains(name),
            peer -> CompletableFuture.completedStage(Done.done()))
        .route();
  }

  /**
   * Creates the routes for a single group. The routes must be bound by {@link RaftHttp}, which
   * checks that admin requests present the admin token (a shared secret under {@code
   * pekko-raft.http}).
   *
   * @param spawn starts a new peer before it is added to the group, as {@link RaftAdmin#spawnPeer}
   *     does
   */
  public static Route of(RaftGroup group, Function<PeerId, CompletionStage<Done>> spawn) {
    var admin = group.admin();
    return new RaftRoutes(() -> List.of(admin.name()), name -> admin, name -> false, spawn).route();
  }

  private Route route() {
    return pathPrefix(
        "raft",
        () ->
            concat(
                path("status", () -> query(this::status)),
                path("explain", () -> query(this::explain)),
                path(
                    "members",
                    () ->
                        concat(
                            query(admin -> answer(admin.members().thenApply(GroupMembers::of))),
                            // Disable the HTTP request timeout, because a membership change has its
                            // own timeout.
                            withoutRequestTimeout(() -> adminAction(this::changeMembers)))),
                new UpgradeRoute(this::plainGroups).route(),
                path(
                    "address", () -> withoutRequestTimeout(() -> adminAction(this::changeAddress))),
                path("transfer", () -> adminAction(this::transfer)),
                path("snapshot", () -> adminAction(this::takeSnapshots)),
                path(
                    "repair-state",
                    () ->
                        withoutRequestTimeout(() ->
                            adminPost(
                                answer(GroupApi.StateRepairRequest.class, this::repairState)))),
                path("skip-entry", () -> adminPost(answer(SkipRequest.class, this::skipEntry)))));
  }

  private List<RaftAdmin> plainGroups() {
    return names.get().stream().filter(isPlaced.negate()).map(admins).toList();
  }

  private Route query(Function<RaftAdmin, Route> inner) {
    return get(() -> extractRequest(request -> inner.apply(selectedGroup(request))));
  }

  private RaftAdmin selectedGroup(HttpRequest request) {
    return groupNamed(request.getUri().query().get("group").orElseGet(this::onlyGroup));
  }

  private String onlyGroup() {
    var all = names.get();
    if (all.isEmpty()) {
      throw new ProblemException(HttpProblem.unavailable("No group has started on this node yet."));
    }
    if (all.size() > 1) {
      throw ProblemException.badRequest(
          "This endpoint serves "
              + describe(all)
              + ". Select one with ?group=NAME, or with --group in ctl.");
    }
    return all.get(0);
  }

  private RaftAdmin groupNamed(String name) {
    var all = names.get();
    if (!all.contains(name)) {
      throw new ProblemException(
          StatusCodes.NOT_FOUND,
          "This endpoint serves "
              + describe(all)
              + ", not "
              + name
              + ". Check the name, or send the request to an endpoint of that group.");
    }
    return admins.apply(name);
  }

  private static String describe(List<String> groups) {
    return switch (groups.size()) {
      case 0 -> "no group";
      case 1 -> "group " + groups.get(0);
      default -> groups.size() + " groups, which `ctl groups` lists";
    };
  }

  private Route adminAction(Function<HttpRequest, CompletionStage<?>> action) {
    return adminPost(() -> extractRequest(request -> answer(action.apply(request))));
  }

  private Route explain(RaftAdmin admin) {
    return extractRequest(request -> answer(explain(admin, StatusRedaction.of(request))));
  }

  private static CompletionStage<GroupExplanation> explain(
      RaftAdmin admin, StatusRedaction redaction) {
    return admin
        .explain()
        .thenApply(peers -> {
          var shown = new TreeMap<>(peers);
          shown.replaceAll((id, peer) -> redaction.explanation(peer));
          return GroupExplanation.of(admin.name(), shown);
        });
  }

  private Route status(RaftAdmin admin) {
    return extractRequest(request ->
        parameterOptional("peer", peer -> status(admin, peer, StatusRedaction.of(request))));
  }

  /**
   * Responds with the status of the given peer, or of the leader if no peer is given. If no leader
   * responds, the status of a peer with the highest term is used.
   */
  private Route status(RaftAdmin admin, Optional<String> peer, StatusRedaction redaction) {
    var statusRequest =
        peer.map(name -> admin.status(requireKnown(admin, name)))
            .orElseGet(() ->
                admin.status().thenApply(statuses -> statuses.values().stream().min(LEADER_FIRST)));
    var noAnswer =
        peer.map(name -> "Peer " + name + " does not answer.").orElse("No peer answers.");
    return completeWithFuture(
        statusRequest.thenApply(reply ->
            reply
                .map(status -> RaftJson.ok(PeerStatus.of(status, redaction::text)))
                .orElseGet(() -> HttpProblem.unavailable(noAnswer + " Try again.").response())));
  }

  private static PeerId requireKnown(RaftAdmin admin, String name) {
    return admin.peers().stream()
        .filter(id -> id.value().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new ProblemException(
                StatusCodes.NOT_FOUND,
                "Group "
                    + admin.name()
                    + " has no peer "
                    + name
                    + ". Its peers are "
                    + admin.peers()
                    + "."));
  }

  private CompletionStage<?> changeMembers(HttpRequest request) {
    var admin = selectedGroup(request);
    if (isPlaced.test(admin.name())) {
      throw new ProblemException(
          HttpProblem.UNPROCESSABLE_CONTENT,
          "The placement chooses the members of "
              + admin.name()
              + " automatically, so you can't change them by hand. Instead, add a node to the"
              + " cluster, or move all replicas off a node with `ctl drain`.");
    }
    var body = JsonBody.of(request, ChangeMembers.class);
    var change = new MembershipChange(body.add(), body.remove(), body.learners(), body.from());
    return admin
        .members()
        .thenCompose(current -> spawnNewPeers(current, change))
        .thenCompose(spawned -> admin.changeMembership(change))
        .thenApply(GroupMembers::of);
  }

  /**
   * Calls {@link #spawn} to start the peers that a membership change adds to the group. Starts no
   * peer if the change is based on an outdated configuration, because the change will then be
   * rejected.
   */
  private CompletionStage<Done> spawnNewPeers(
      VersionedConfiguration current, MembershipChange change) {
    CompletionStage<Done> spawned = CompletableFuture.completedStage(Done.done());
    if (current.version().equals(change.baseVersion())) {
      var newPeers = new TreeSet<>(change.addedVoters());
      newPeers.addAll(change.addedLearners());
      newPeers.removeIf(current.configuration()::contains);
      for (var newPeer : newPeers) {
        spawned = spawned.thenCompose(before -> spawn.apply(newPeer));
      }
    }
    return spawned;
  }

  private CompletionStage<?> changeAddress(HttpRequest request) {
    var admin = selectedGroup(request);
    if (isPlaced.test(admin.name())) {
      throw new ProblemException(
          HttpProblem.UNPROCESSABLE_CONTENT,
          "The cluster finds the nodes of " + admin.name() + " at any address. Start the node.");
    }
    var body = JsonBody.of(request, GroupApi.AddressRequest.class);
    Address address;
    try {
      address = NodeAddress.parse(body.address());
    } catch (IllegalArgumentException e) {
      throw ProblemException.badRequest(e.getMessage());
    }
    return admin.changeAddress(body.peer(), address).thenApply(GroupApi.AddressChanged::new);
  }

  private CompletionStage<?> transfer(HttpRequest request) {
    var admin = selectedGroup(request);
    return JsonBody.of(request, TransferRequest.class)
        .to()
        .map(successor -> admin.transferLeadership(successor))
        .orElseGet(() -> admin.transferLeadership())
        .thenApply(Transferred::new);
  }

  private CompletionStage<?> takeSnapshots(HttpRequest request) {
    var admin = selectedGroup(request);
    var peer = JsonBody.of(request, SnapshotRequest.class).peer();
    return peer.isPresent()
        ? takeSnapshots(admin, List.of(peer.get()))
        : admin.status().thenCompose(statuses -> takeSnapshots(admin, statuses.keySet()));
  }

  private static CompletionStage<SnapshotPositions> takeSnapshots(
      RaftAdmin admin, Collection<PeerId> peers) {
    var positions = new ConcurrentSkipListMap<PeerId, LogPosition>();
    var requests =
        peers.stream()
            .map(peer ->
                admin
                    .takeSnapshot(peer, SNAPSHOT_TIMEOUT)
                    .thenAccept(at -> positions.put(peer, at)));
    return CompletionStages.all(requests.toList())
        .thenApply(all -> new SnapshotPositions(positions));
  }

  private CompletionStage<?> repairState(GroupApi.StateRepairRequest request) {
    return groupNamed(request.group()).repairState(request.source(), InternalLimits.CHANGE_TIMEOUT);
  }

  private CompletionStage<?> skipEntry(SkipRequest request) {
    return groupNamed(request.group()).skipEntry(request.index(), request.without());
  }
}
