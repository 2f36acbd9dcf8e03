package io.pekkoraft.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.LogIndex;
import io.pekkoraft.MembershipChange;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.VersionedConfiguration;
import io.pekkoraft.javadsl.RaftAdmin;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes under {@code /raft}, for the status and the administration of a group.
 *
 * <pre>
 *   GET  /raft/status        the status of the leader, or of the peer ?peer=p2
 *   GET  /raft/explain       why peers make no progress
 *   GET  /raft/members       the members of the group and the version of the configuration
 *   POST /raft/members       changes the members
 *   POST /raft/transfer      transfers leadership
 *   POST /raft/snapshot      takes snapshots
 *   POST /raft/skip-entry    makes all peers skip a command that none of them can apply
 * </pre>
 */
public final class RaftRoutes extends AdminDirectives {
  /**
   * Shorter than Pekko HTTP's default request timeout, so that the client gets the error of the
   * snapshot request instead of a generic HTTP timeout.
   */
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(15);

  private static final Comparator<RaftStatus> LEADER_FIRST =
      Comparator.comparing(RaftStatus::isLeader)
          .thenComparing(RaftStatus::term)
          .thenComparing(RaftStatus::lastIndex)
          .reversed();

  private final RaftAdmin admin;
  private final Function<PeerId, CompletionStage<Done>> spawn;

  private RaftRoutes(RaftAdmin admin, Function<PeerId, CompletionStage<Done>> spawn) {
    this.admin = admin;
    this.spawn = spawn;
  }

  /**
   * Creates the routes, which must be bound by {@link RaftHttp}. New voters must be running when
   * they are added.
   */
  public static Route of(RaftGroup group) {
    return of(group, peer -> CompletableFuture.completedStage(Done.done()));
  }

  /**
   * Creates the routes, which must be bound by {@link RaftHttp}.
   *
   * @param spawn starts a new peer before it is added, as {@link RaftAdmin#spawnPeer} does
   */
  public static Route of(RaftGroup group, Function<PeerId, CompletionStage<Done>> spawn) {
    return new RaftRoutes(group.admin(), spawn).route();
  }

  private Route route() {
    return pathPrefix(
        "raft",
        () ->
            concat(
                path("status", () -> get(() -> parameterOptional("peer", this::status))),
                path("explain", () -> get(() -> answer(admin.explain(), ExplanationJson::of))),
                path(
                    "members",
                    () ->
                        concat(
                            get(() -> answer(admin.members(), RaftJson::of)),
                            // The change has its own timeout, client.change-timeout.
                            withoutRequestTimeout(() -> adminAction(this::changeMembers)))),
                path("transfer", () -> adminAction(this::transfer)),
                path("snapshot", () -> adminAction(this::takeSnapshots)),
                path("skip-entry", () -> adminAction(this::skipEntry))));
  }

  private Route adminAction(Function<HttpRequest, CompletionStage<ObjectNode>> action) {
    return adminPost(
        () -> extractRequest(request -> answer(action.apply(request), Function.identity())));
  }

  private <T> Route answer(CompletionStage<T> value, Function<T, ObjectNode> json) {
    return completeWithFuture(value.thenApply(json.andThen(RaftJson::ok)));
  }

  /**
   * The status of the given peer, or else of the leader. If no leader answers, returns the status
   * of a peer with the highest term.
   */
  private Route status(Optional<String> peer) {
    var statusRequest =
        peer.map(name -> admin.status(requireKnown(name)))
            .orElseGet(
                () ->
                    admin
                        .status()
                        .thenApply(statuses -> statuses.values().stream().min(LEADER_FIRST)));
    var noAnswer =
        peer.map(name -> "Peer " + name + " does not answer.").orElse("No peer answers.");
    return completeWithFuture(
        statusRequest.thenApply(
            reply ->
                reply
                    .map(status -> RaftJson.ok(RaftJson.of(status)))
                    .orElseGet(() -> Problem.unavailable(noAnswer + " Try again.").response())));
  }

  private PeerId requireKnown(String name) {
    return admin.peers().stream()
        .filter(id -> id.value().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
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

  /**
   * Changes the members, as in {@code {"add": ["p4"], "remove": ["p1"], "learners": ["p5"], "from":
   * 17}}. {@code from} is the version of the configuration that the change is based on.
   */
  private CompletionStage<ObjectNode> changeMembers(HttpRequest request) {
    var body = JsonBody.of(request, "add", "remove", "learners", "from");
    var baseVersion =
        index(body, "from")
            .orElseThrow(
                () ->
                    badRequest(
                        "\"from\" is missing. It must be the version that GET /raft/members"
                            + " returns."));
    var change =
        new MembershipChange(
            body.peers("add"), body.peers("remove"), body.peers("learners"), baseVersion);
    return admin
        .members()
        .thenCompose(current -> spawnNewPeers(current, change))
        .thenCompose(spawned -> admin.changeMembership(change))
        .thenApply(RaftJson::of);
  }

  /**
   * Starts new peers, unless the change is based on an outdated configuration and will be refused.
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

  /**
   * Transfers leadership to the peer in the body ({@code {"to": "p2"}}) or, if the body names none,
   * to a voter that the leader chooses.
   */
  private CompletionStage<ObjectNode> transfer(HttpRequest request) {
    return JsonBody.of(request, "to")
        .peer("to")
        .map(successor -> admin.transferLeadership(successor))
        .orElseGet(() -> admin.transferLeadership())
        .thenApply(successor -> RaftJson.object().put("to", successor.value()));
  }

  /**
   * Takes a snapshot on the peer that the body names ({@code {"peer": "p2"}}). If the body names
   * none, takes one on every peer that answers.
   */
  private CompletionStage<ObjectNode> takeSnapshots(HttpRequest request) {
    var peer = JsonBody.of(request, "peer").peer("peer");
    return peer.isPresent()
        ? takeSnapshots(List.of(peer.get()))
        : admin.status().thenCompose(statuses -> takeSnapshots(statuses.keySet()));
  }

  private CompletionStage<ObjectNode> takeSnapshots(Collection<PeerId> peers) {
    CompletionStage<ObjectNode> positionsJson = CompletableFuture.completedStage(RaftJson.object());
    for (var peer : peers) {
      positionsJson =
          positionsJson.thenCombine(
              admin.takeSnapshot(peer, SNAPSHOT_TIMEOUT),
              (json, position) -> json.set(peer.value(), RaftJson.of(position)));
    }
    return positionsJson;
  }

  /**
   * Makes all peers skip the command at an index, as in {@code {"group": "kv", "index": 7,
   * "without": ["p3"]}}; {@code without} names permanently lost peers.
   */
  private CompletionStage<ObjectNode> skipEntry(HttpRequest request) {
    var body = JsonBody.of(request, "group", "index", "without");
    var group = body.text("group");
    if (!group.equals(admin.name())) {
      throw new ProblemException(
          StatusCodes.CONFLICT,
          "This endpoint serves group "
              + admin.name()
              + ", not "
              + group
              + ". Nothing was changed. Send the request to an endpoint of "
              + group
              + ".");
    }
    var index =
        index(body, "index")
            .orElseThrow(() -> badRequest("\"index\" is missing. GET /raft/explain returns it."));
    return admin.skipEntry(index, body.peers("without")).thenApply(RaftJson::of);
  }

  private static Optional<LogIndex> index(JsonBody body, String field) {
    return body.optionalNumber(field).stream().mapToObj(LogIndex::of).findFirst();
  }

  private static ProblemException badRequest(String detail) {
    return new ProblemException(StatusCodes.BAD_REQUEST, detail);
  }
}
