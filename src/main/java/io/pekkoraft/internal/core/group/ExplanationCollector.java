package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.protocol.ClientMessage.Explain;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Collects the {@link Explanation}s of peers for diagnostics. An explanation contains a peer's
 * status and its current problems. This class adds the problems that a peer cannot report itself:
 * that it has failed, or that it does not respond. The returned stages never fail.
 */
public final class ExplanationCollector {
  private ExplanationCollector() {}

  /**
   * Returns the names of the groups that have a peer that is running, or should be running, in this
   * actor system.
   */
  public static SortedSet<String> localGroups(ActorSystem<?> system) {
    var groups = new TreeSet<String>();
    if (PeerRegistry.isUsed(system)) {
      localPeers(system).forEach(peer -> groups.add(peer.group()));
    }
    return groups;
  }

  private static SortedSet<PeerKey> localPeers(ActorSystem<?> system) {
    var peers = new TreeSet<>(PeerRegistry.get(system).running());
    peers.addAll(ExpectedPeers.get(system).all());
    return peers;
  }

  /**
   * Returns the explanations of all peers that are running, or should be running, in this actor
   * system, sorted by group and peer. This method depends neither on the network nor on a thread
   * that the application could block.
   */
  public static CompletionStage<List<Explanation>> ofLocalPeers(
      ActorSystem<?> system, Duration timeout) {
    return CompletionStages.all(
        localPeers(system).stream()
            .map(peer -> complete(system, peer, askLocal(system, peer, timeout), timeout))
            .toList());
  }

  private static Optional<CompletableFuture<Explanation>> askLocal(
      ActorSystem<?> system, PeerKey peer, Duration timeout) {
    return PeerRegistry.get(system)
        .find(peer.group(), peer.peer())
        .map(ref ->
            LocalAsk.<RaftMessage, Explanation>ask(
                system, ref, Explain::new, timeout, RaftDispatchers.timers(system)));
  }

  /** Returns the explanations of the given peers of a group. The peers may run on any node. */
  public static CompletionStage<List<Explanation>> of(
      ActorSystem<?> system, String group, Collection<PeerId> peers, Duration timeout) {
    var registry = PeerRegistry.get(system);
    return CompletionStages.all(
        peers.stream()
            .map(peer ->
                complete(
                    system,
                    new PeerKey(group, peer),
                    registry.ask(group, peer, Explain::new, timeout),
                    timeout))
            .toList());
  }

  /**
   * Builds the explanation of a peer from its reply. Adds a problem if {@link ExpectedPeers}
   * reports a failure of the peer on this node, or otherwise if the peer does not respond.
   *
   * @param request the pending reply of the peer; empty if the peer cannot be reached
   */
  private static CompletableFuture<Explanation> complete(
      ActorSystem<?> system,
      PeerKey peer,
      Optional<CompletableFuture<Explanation>> request,
      Duration timeout) {
    var silence =
        request.isPresent() ? "within " + timeout.toMillis() + " ms" : "(down or unreachable)";
    var noAnswer = Problem.of(Kind.NO_ANSWER, "does not answer " + silence);
    return request
        .map(reply -> reply.handle((explanation, noReply) -> Optional.ofNullable(explanation)))
        .orElse(CompletableFuture.completedFuture(Optional.empty()))
        .thenApply(reply -> {
          var problems = new ArrayList<Problem>();
          failureOf(system, peer).ifPresent(problems::add);
          reply.map(Explanation::problems).ifPresent(problems::addAll);
          if (reply.isEmpty() && problems.isEmpty()) {
            problems.add(noAnswer);
          }
          return new Explanation(
              peer.group(), peer.peer(), reply.flatMap(Explanation::status), problems);
        });
  }

  private static Optional<Problem> failureOf(ActorSystem<?> system, PeerKey peer) {
    var isRunning = PeerRegistry.get(system).find(peer.group(), peer.peer()).isPresent();
    return ExpectedPeers.get(system)
        .failureOf(peer, isRunning)
        .map(reason -> Problem.of(Kind.PEER_FAILED, "has failed: " + reason));
  }

  /**
   * Returns true if this node can reach a quorum of the voters in the configuration that {@code
   * status} reports.
   */
  public static boolean reachesQuorum(ActorSystem<?> system, RaftStatus status) {
    var configuration = status.configuration().configuration();
    return configuration.isQuorum(
        configuration.allVoters().stream()
            .filter(peer -> PeerRegistry.get(system).isReachable(status.group(), peer))
            .collect(Collectors.toSet()));
  }
}
