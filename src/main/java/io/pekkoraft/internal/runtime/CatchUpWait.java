package io.pekkoraft.internal.runtime;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.internal.util.SettingsReader;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/** Waits until a peer that was just started has caught up with its group. */
public final class CatchUpWait {
  private final ActorSystem<?> system;
  private final Supplier<CompletionStage<SortedMap<PeerId, RaftStatus>>> statuses;
  private final PeerId peer;
  private final RaftSettings.Client settings;
  private final long deadline;
  private final CompletableFuture<Done> caughtUp = new CompletableFuture<>();

  public CatchUpWait(
      ActorSystem<?> system,
      Supplier<CompletionStage<SortedMap<PeerId, RaftStatus>>> statuses,
      PeerId peer,
      RaftSettings.Client settings) {
    this.system = system;
    this.statuses = statuses;
    this.peer = peer;
    this.settings = settings;
    this.deadline = System.nanoTime() + settings.timeout().toNanos();
  }

  public CompletionStage<Done> whenCaughtUp() {
    var atTermination = PeerRegistry.get(system).atTermination();
    // Timers no longer fire once the actor system has terminated, so the wait must be failed then.
    Runnable end =
        () -> fail("The actor system terminated before peer " + peer + " had caught up.");
    atTermination.add(end);
    caughtUp.whenComplete((done, failure) -> atTermination.remove(end));
    poll(Optional.empty());
    return caughtUp;
  }

  /**
   * @param known the index that the peer has to apply: the first commit index that a leader has
   *     reported; empty until then
   */
  private void poll(Optional<LogIndex> known) {
    statuses
        .get()
        .thenAccept(
            all -> {
              var target = known.or(() -> committedBy(all.values()));
              if (target.isPresent() && hasReached(target.get(), all.get(peer))) {
                caughtUp.complete(Done.done());
              } else {
                pollAgain(target);
              }
            })
        .exceptionally(
            failure -> {
              caughtUp.completeExceptionally(failure);
              return null;
            });
  }

  private static Optional<LogIndex> committedBy(Collection<RaftStatus> peers) {
    return peers.stream()
        .filter(RaftStatus::isLeader)
        .map(RaftStatus::commitIndex)
        .max(LogIndex::compareTo);
  }

  private static boolean hasReached(LogIndex target, RaftStatus status) {
    return status != null && status.leader().isPresent() && status.lastApplied().isAtLeast(target);
  }

  private void pollAgain(Optional<LogIndex> target) {
    if (System.nanoTime() - deadline > 0) {
      fail(
          "Peer "
              + peer
              + " was started, but has not caught up within "
              + SettingsReader.text(settings.timeout())
              + " (pekko-raft.client.timeout).");
      return;
    }
    system
        .scheduler()
        .scheduleOnce(settings.retryBackoff(), () -> poll(target), RaftDispatchers.clients(system));
  }

  private void fail(String reason) {
    caughtUp.completeExceptionally(new OutcomeUnknown(reason));
  }
}
