package io.pekkoraft.internal.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Diagnostic;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.protocol.ClientMessage.Explain;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Asks each peer of a group for its {@link Explanation} of why it makes progress or not. A peer
 * that does not answer gets an explanation with the diagnostic {@code Down} or {@code
 * Unresponsive}.
 */
public final class ExplanationCollector {
  private final ActorSystem<?> system;
  private final String group;
  private final Optional<ActorRef<GroupGuardian.Message>> guardian;
  private final Duration timeout;

  /**
   * @param guardian the parent actor of the peers, which knows why a peer failed; empty if this
   *     actor system has spawned no peers of the group
   * @param timeout how long to wait for each peer
   */
  public ExplanationCollector(
      ActorSystem<?> system,
      String group,
      Optional<ActorRef<GroupGuardian.Message>> guardian,
      Duration timeout) {
    this.system = system;
    this.group = group;
    this.guardian = guardian;
    this.timeout = timeout;
  }

  public CompletionStage<SortedMap<PeerId, Explanation>> collect(SortedSet<PeerId> peers) {
    return failures()
        .thenCompose(
            failures -> {
              CompletionStage<SortedMap<PeerId, Explanation>> all =
                  CompletableFuture.completedStage(new TreeMap<>());
              for (var peer : peers) {
                all = all.thenCombine(explain(peer, failures), ExplanationCollector::add);
              }
              return all;
            });
  }

  private static SortedMap<PeerId, Explanation> add(
      SortedMap<PeerId, Explanation> all, Explanation explanation) {
    all.put(explanation.peer(), explanation);
    return all;
  }

  /** The failure reason of each peer that has failed and is not running. */
  private CompletionStage<Map<PeerId, String>> failures() {
    return guardian
        .<CompletionStage<Map<PeerId, String>>>map(
            ref ->
                Ask.<GroupGuardian.Message, Map<PeerId, String>>ask(
                        system, ref, GroupGuardian.GetFailures::new, timeout)
                    .exceptionally(noReply -> Map.of()))
        .orElse(CompletableFuture.completedStage(Map.of()));
  }

  private CompletionStage<Explanation> explain(PeerId peer, Map<PeerId, String> failures) {
    var reply = PeerRegistry.get(system).<Explanation>ask(group, peer, Explain::new, timeout);
    if (reply.isEmpty()) {
      var reason = Optional.ofNullable(failures.get(peer));
      return CompletableFuture.completedStage(withoutReply(peer, new Diagnostic.Down(reason)));
    }
    return reply
        .get()
        .exceptionally(noReply -> withoutReply(peer, new Diagnostic.Unresponsive(timeout)));
  }

  private Explanation withoutReply(PeerId peer, Diagnostic diagnostic) {
    return new Explanation(peer, group, Optional.empty(), Term.ZERO, List.of(diagnostic));
  }
}
