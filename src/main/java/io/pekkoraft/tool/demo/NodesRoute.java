package io.pekkoraft.tool.demo;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.http.AdminDirectives;
import io.pekkoraft.internal.http.RaftJson;
import io.pekkoraft.tool.demo.TicketOfficeNodes.NodeSlot;
import io.pekkoraft.tool.demo.TicketOfficeNodes.NodeSlot.Phase;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Controls the nodes that the ticket office demo runs in this process. Each show of the ticket
 * office is an entity.
 *
 * <ul>
 *   <li>{@code GET /demo/nodes} returns the nodes, and {@code POST /demo/nodes} adds a node.
 *   <li>{@code POST /demo/nodes/{id}/kill} stops a node as if it had crashed.
 *   <li>{@code POST /demo/nodes/{id}/start} restarts a node with the same address and data.
 *   <li>{@code POST /demo/nodes/{id}/remove} drains a node and then removes it.
 * </ul>
 */
final class NodesRoute extends AdminDirectives {
  private static final Duration STATUS_TIMEOUT = Duration.ofMillis(500);

  private final TicketOfficeNodes nodes;

  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  private record NodeList(
      List<ObjectNode> nodes, Optional<Integer> moving, Optional<Boolean> balanced) {}

  NodesRoute(TicketOfficeNodes nodes) {
    this.nodes = nodes;
  }

  Route route() {
    return pathPrefix(
        "demo",
        () ->
            concat(
                path("nodes", () -> concat(get(() -> answer(listNodes())), adminPost(this::add))),
                pathPrefix(
                    PathMatchers.segment("nodes").slash(PathMatchers.segment()), this::node)));
  }

  private Route node(String id) {
    return concat(
        path("kill", () -> adminPost(() -> kill(id))),
        path("start", () -> adminPost(() -> noContent(nodes.start(id)))),
        path("remove", () -> adminPost(() -> remove(id))));
  }

  private Route add() {
    var added = nodes.add().thenCompose(slot -> nodeJson(slot, observer()));
    return completeWithFuture(
        added.thenApply(json -> RaftJson.ok(json).withStatus(StatusCodes.CREATED)));
  }

  private Route kill(String id) {
    record Killed(String killed, String then) {}
    var consequence = consequenceOfKill(id);
    nodes.kill(id);
    return complete(RaftJson.ok(new Killed(id, consequence)));
  }

  private Route remove(String id) {
    nodes.remove(id);
    return complete(HttpResponse.create().withStatus(StatusCodes.ACCEPTED));
  }

  /** The node whose view of the cluster is reported; empty when all nodes are down. */
  private Optional<TicketOfficeNode> observer() {
    return nodes.available().stream().findFirst();
  }

  private CompletionStage<NodeList> listNodes() {
    var observer = observer();
    return Stages.all(nodes.all().stream().map(slot -> nodeJson(slot, observer)).toList())
        .thenCombine(
            placement(observer),
            (all, placement) ->
                new NodeList(
                    all,
                    placement.map(it -> it.moves().size()),
                    placement.map(PlacementStatus::balanced)));
  }

  /**
   * The placement; empty unless the observer is ready and replies within {@link #STATUS_TIMEOUT}.
   */
  private static CompletionStage<Optional<PlacementStatus>> placement(
      Optional<TicketOfficeNode> observer) {
    return observer
        .filter(TicketOfficeNode::isReady)
        .map(
            node ->
                node.placement()
                    .status()
                    .toCompletableFuture()
                    .orTimeout(STATUS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .handle((status, failure) -> Optional.ofNullable(status)))
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
  }

  private CompletionStage<ObjectNode> nodeJson(NodeSlot slot, Optional<TicketOfficeNode> observer) {
    var json =
        RaftJson.object()
            .put("id", slot.id())
            .put("address", slot.address().hostPort())
            .put("state", AdminJson.word(slot.phase()))
            .put(
                "member",
                observer
                    .map(node -> memberStatus(node.cluster().state(), slot.address()))
                    .orElse("unknown"));
    slot.node().flatMap(TicketOfficeNode::adminUrl).ifPresent(url -> json.put("console", url));
    return slot.node()
        .map(node -> putRunningNodeFields(json, slot.id(), node))
        .orElseGet(() -> CompletableFuture.completedStage(json));
  }

  private CompletionStage<ObjectNode> putRunningNodeFields(
      ObjectNode json, String id, TicketOfficeNode node) {
    return node.countPeers(STATUS_TIMEOUT)
        .thenApply(
            peers -> {
              if (!node.isReady()) {
                json.put("state", AdminJson.word(Phase.STARTING));
              }
              return json.put("replicas", peers.expected())
                  .put("leads", peers.leading())
                  .put("withoutLeader", peers.expected() - peers.serving())
                  .put("ifKilled", consequenceOfKill(id));
            });
  }

  /** The state of a node in the cluster, as the observer sees it. */
  private static String memberStatus(CurrentClusterState view, Address address) {
    return StreamSupport.stream(view.getMembers().spliterator(), false)
        .filter(member -> member.address().equals(address))
        .findFirst()
        .map(
            member ->
                member.status().toString().toLowerCase(Locale.ROOT)
                    + (view.getUnreachable().contains(member) ? ", unreachable" : ""))
        .orElse("none");
  }

  /** Describes for the user what happens to the shows if this node is killed. */
  private String consequenceOfKill(String id) {
    var others = nodes.all().stream().filter(other -> !other.id().equals(id)).toList();
    var running = others.stream().filter(other -> other.phase() == Phase.UP).count();
    if (running == others.size()) {
      return "The other nodes have a quorum of each group, so replicated shows get new leaders at"
          + " once. Plain shows on "
          + id
          + " restart on another node when the cluster has removed "
          + id
          + ".";
    }
    return running > 0
        ? "Another node is not running either. A group with two replicas on stopped nodes has no"
            + " quorum: it sells no seats until one of these nodes starts. No sold seat is lost."
            + " Nodes that reach no quorum of the placement group restart."
        : "No other node is running. A show is available again when a quorum of its group has"
            + " started.";
  }
}
