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
 * Asks peers for their {@link Explanation}s, and adds what a peer can't say itself: that it has
 * failed, or does not answer. The results never fail.
 */
public final class ExplanationCollector {
  private ExplanationCollector() {}

  /** The names of the groups that have a peer which runs here, or should. */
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
   * Asks the peers that run here, or should, sorted by group and peer. It needs neither the network
   * nor a thread that the application could keep busy.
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
        .map(
            ref ->
                LocalAsk.<RaftMessage, Explanation>ask(
                    system, ref, Explain::new, timeout, RaftDispatchers.timers(system)));
  }

  /** Asks peers of a group, on any node. */
  public static CompletionStage<List<Explanation>> of(
      ActorSystem<?> system, String group, Collection<PeerId> peers, Duration timeout) {
    var registry = PeerRegistry.get(system);
    return CompletionStages.all(
        peers.stream()
            .map(
                peer ->
                    complete(
                        system,
                        new PeerKey(group, peer),
                        registry.ask(group, peer, Explain::new, timeout),
                        timeout))
            .toList());
  }

  /**
   * @param request empty if the peer can't be reached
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
        .thenApply(
            reply -> {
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

  /** Whether this node reaches a quorum of the group of a peer. */
  public static boolean reachesQuorum(ActorSystem<?> system, RaftStatus status) {
    var configuration = status.configuration().configuration();
    return configuration.isQuorum(
        configuration.allVoters().stream()
            .filter(peer -> PeerRegistry.get(system).isReachable(status.group(), peer))
            .collect(Collectors.toSet()));
  }
}
