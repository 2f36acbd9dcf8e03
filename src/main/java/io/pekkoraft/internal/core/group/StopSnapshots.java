package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.SnapshotBeforeStop;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Has local peers take a snapshot before they are stopped; see {@code StopSnapshot}. This happens
 * after they have transferred leadership, so it does not delay a failover.
 */
public final class StopSnapshots {
  private static final String PHASE = CoordinatedShutdown.PhaseBeforeActorSystemTerminate();

  private StopSnapshots() {}

  /** Adds the snapshots of all local peers to the coordinated shutdown. */
  static void takeAtShutdown(ActorSystem<?> system) {
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    shutdown.addTask(
        PHASE,
        "pekko-raft-take-snapshots",
        () ->
            // A downed node must terminate at once, because other nodes take over its work.
            shutdown.getShutdownReason().orElse(null)
                    instanceof CoordinatedShutdown.ClusterDowningReason$
                ? CompletableFuture.completedStage(Done.done())
                : take(system, PeerRegistry.get(system).running()));
  }

  /** Returns a stage that completes, even if a snapshot fails or takes too long. */
  public static CompletionStage<Done> take(
      ActorSystem<?> system, String group, Collection<PeerId> peers) {
    return take(system, peers.stream().map(peer -> new PeerKey(group, peer)).toList());
  }

  private static CompletionStage<Done> take(ActorSystem<?> system, Collection<PeerKey> peers) {
    if (SystemClock.of(system).isManual()) {
      // The wait could never time out, because the test no longer advances the clock.
      return CompletableFuture.completedStage(Done.done());
    }
    Duration timeout =
        Duration.ofNanos(CoordinatedShutdown.get(system).timeout(PHASE).toNanos() / 5 * 4);
    return CompletionStages.all(
            peers.stream()
                .filter(key -> !key.group().equals(GroupNames.PLACEMENT_GROUP))
                .flatMap(key -> PeerRegistry.get(system).find(key.group(), key.peer()).stream())
                .map(peer ->
                    LocalAsk.<RaftMessage, Done>ask(system, peer, SnapshotBeforeStop::new, timeout)
                        .exceptionally(_ -> Done.done()))
                .toList())
        .thenApply(_ -> Done.done());
  }
}
