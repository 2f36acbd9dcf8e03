package io.pekkoraft.internal.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.transport.PeerKey;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;

/** Collects the status of all peers of this actor system, for monitoring. */
public final class LocalPeerStatus {
  /**
   * The status of one peer.
   *
   * @param status empty if the peer did not answer in time or is not running
   * @param failure the reason for the peer's last failure. Present while the failed peer is not
   *     running, and for some time after its restart if it has failed several times in a row
   * @param hasQuorum whether this node can reach a quorum of the group; false if {@code status} is
   *     empty
   */
  public record PeerReport(
      String group,
      PeerId peer,
      Optional<RaftStatus> status,
      Optional<String> failure,
      boolean hasQuorum) {}

  private LocalPeerStatus() {}

  /** The names of the groups that have a peer which runs here, or should. */
  public static SortedSet<String> groups(ActorSystem<?> system) {
    var groups = new TreeSet<String>();
    if (PeerRegistry.isUsed(system)) {
      PeerRegistry.get(system).running().forEach(peer -> groups.add(peer.group()));
      ExpectedPeers.get(system).all().forEach(peer -> groups.add(peer.group()));
    }
    return groups;
  }

  /** Asks the peers for their status. The result is sorted by group and peer. */
  public static CompletionStage<List<PeerReport>> ask(ActorSystem<?> system, Duration timeout) {
    var peers = new TreeSet<>(PeerRegistry.get(system).running());
    peers.addAll(ExpectedPeers.get(system).all());
    var reports = peers.stream().map(peer -> ask(system, peer, timeout)).toList();
    return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> reports.stream().map(CompletableFuture::join).toList());
  }

  private static CompletableFuture<PeerReport> ask(
      ActorSystem<?> system, PeerKey peer, Duration timeout) {
    var registry = PeerRegistry.get(system);
    return registry
        .find(peer.group(), peer.peer())
        .map(
            ref ->
                Ask.<RaftMessage, RaftStatus>ask(
                        system, ref, GetStatus::new, timeout, RaftDispatchers.timers(system))
                    .handle((status, noReply) -> Optional.ofNullable(status)))
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()))
        .thenApply(
            status -> {
              var isRunning = registry.find(peer.group(), peer.peer()).isPresent();
              return new PeerReport(
                  peer.group(),
                  peer.peer(),
                  status,
                  ExpectedPeers.get(system).failureOf(peer, isRunning),
                  status.filter(known -> hasQuorum(registry, known)).isPresent());
            });
  }

  /** Whether a replica move is adding the peer to its group or removing it. */
  public static boolean isMoving(ActorSystem<?> system, PeerReport report) {
    return RaftNode.find(system)
        .filter(node -> node.isMoving(report.group(), report.peer()))
        .isPresent();
  }

  /** Whether a readiness condition, instead of the peer, reports that its quorum is unreachable. */
  public static boolean hasQuorumCondition(ActorSystem<?> system, PeerReport report) {
    return RaftNode.find(system)
        .filter(node -> node.locatorChecksQuorum(report.group()))
        .isPresent();
  }

  private static boolean hasQuorum(PeerRegistry registry, RaftStatus status) {
    var configuration = status.configuration().configuration();
    var reachable =
        configuration.allVoters().stream()
            .filter(peer -> registry.isReachable(status.group(), peer))
            .collect(Collectors.toSet());
    return configuration.isQuorum(reachable);
  }
}
