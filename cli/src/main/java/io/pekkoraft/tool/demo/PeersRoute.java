package io.pekkoraft.tool.demo;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.node.http.AdminDirectives;
import io.pekkoraft.internal.node.http.ProblemException;
import io.pekkoraft.javadsl.RaftAdmin;
import io.pekkoraft.tool.dashboard.FaultInjection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes that control the key-value demo's peers: {@code POST /demo/peers/{id}/{action}}.
 * The actions {@code stop}, {@code start} and {@code restart} control whether the peer runs; {@code
 * start} creates the peer if its id is new. The action {@code isolate} disconnects the peer from
 * the other peers, and {@code heal} reconnects it.
 */
final class PeersRoute extends AdminDirectives {
  private final RaftAdmin admin;
  private final String group;
  private final FaultInjection faultInjection;

  PeersRoute(RaftAdmin admin, FaultInjection faultInjection) {
    this.admin = admin;
    this.group = admin.name();
    this.faultInjection = faultInjection;
  }

  Route route() {
    return pathPrefix(
        PathMatchers.segment("demo").slash("peers").slash(PathMatchers.segment()),
        peer ->
            concat(
                actionRoute("stop", () -> admin.stopPeer(requireLocalPeer(peer))),
                actionRoute("start", () -> startOrSpawn(parsePeerId(peer))),
                actionRoute("restart", () -> admin.restartPeer(requireLocalPeer(peer))),
                actionRoute("isolate", () -> isolate(requireLocalPeer(peer))),
                actionRoute("heal", () -> heal(requireLocalPeer(peer)))));
  }

  private CompletionStage<Done> startOrSpawn(PeerId peer) {
    return admin.peers().contains(peer) ? admin.startPeer(peer) : admin.spawnPeer(peer);
  }

  private CompletionStage<Done> isolate(PeerId peer) {
    faultInjection.isolate(group, peer);
    return CompletableFuture.completedStage(Done.done());
  }

  private CompletionStage<Done> heal(PeerId peer) {
    faultInjection.heal(group, peer);
    return CompletableFuture.completedStage(Done.done());
  }

  private Route actionRoute(String actionName, Supplier<CompletionStage<Done>> action) {
    return path(actionName, () -> adminPost(() -> noContent(action.get())));
  }

  private static PeerId parsePeerId(String name) {
    return valid(() -> PeerId.of(name));
  }

  private PeerId requireLocalPeer(String name) {
    var peer = parsePeerId(name);
    if (!admin.peers().contains(peer)) {
      throw new ProblemException(
          StatusCodes.NOT_FOUND,
          "Peer " + peer + " is not in this process. The peers are " + admin.peers() + ".");
    }
    return peer;
  }
}
