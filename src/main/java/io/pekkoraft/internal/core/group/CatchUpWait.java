package io.pekkoraft.internal.core.group;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.common.util.SystemClock;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Waits until a peer that was just started has caught up with its group, by polling the status of
 * the group's peers. The peer has caught up when it knows a leader and has applied the log up to
 * the first commit index that a leader reported during the wait.
 */
public final class CatchUpWait {
  private final ActorSystem<?> system;
  private final Supplier<CompletionStage<SortedMap<PeerId, RaftStatus>>> statuses;
  private final PeerId peer;
  private final PeerSettings.Client settings;
  private final long deadlineNanos;
  private final CompletableFuture<Done> caughtUp = new CompletableFuture<>();

  public CatchUpWait(
      ActorSystem<?> system,
      Supplier<CompletionStage<SortedMap<PeerId, RaftStatus>>> statuses,
      PeerId peer,
      PeerSettings.Client settings) {
    this.system = system;
    this.statuses = statuses;
    this.peer = peer;
    this.settings = settings;
    this.deadlineNanos = SystemClock.of(system).nanoTime() + settings.timeout().toNanos();
  }

  /**
   * Starts polling, and returns a stage that completes when the peer has caught up. The stage fails
   * with {@link OutcomeUnknown} after {@code pekko-raft.client.timeout}, or when the actor system
   * terminates.
   */
  public CompletionStage<Done> whenCaughtUp() {
    var terminationTasks = PeerRegistry.get(system).terminationTasks();
    // Fail the wait when the actor system terminates, because timers no longer fire after that.
    Runnable failAtTermination =
        () -> fail("The actor system terminated before peer " + peer + " had caught up.");
    terminationTasks.add(failAtTermination);
    caughtUp.whenComplete((done, failure) -> terminationTasks.remove(failAtTermination));
    poll(Optional.empty());
    return caughtUp;
  }

  /**
   * Reads the status of the peers once, and either completes the wait or schedules the next poll.
   *
   * @param knownTarget the index that the peer has to apply; empty until a leader has reported its
   *     commit index
   */
  private void poll(Optional<LogIndex> knownTarget) {
    statuses
        .get()
        .thenAccept(all -> {
          var target = knownTarget.or(() -> leaderCommitIndex(all.values()));
          if (target.isPresent() && hasReached(target.get(), all.get(peer))) {
            caughtUp.complete(Done.done());
          } else {
            pollAgainOrTimeOut(target);
          }
        })
        .exceptionally(failure -> {
          caughtUp.completeExceptionally(failure);
          return null;
        });
  }

  private static Optional<LogIndex> leaderCommitIndex(Collection<RaftStatus> peers) {
    return peers.stream()
        .filter(RaftStatus::isLeader)
        .map(RaftStatus::commitIndex)
        .max(LogIndex::compareTo);
  }

  private static boolean hasReached(LogIndex target, RaftStatus status) {
    return status != null && status.leader().isPresent() && status.lastApplied().isAtLeast(target);
  }

  private void pollAgainOrTimeOut(Optional<LogIndex> target) {
    if (SystemClock.of(system).nanoTime() - deadlineNanos > 0) {
      fail(
          "Peer "
              + peer
              + " was started, but has not caught up within "
              + SettingsReader.text(settings.timeout())
              + " (pekko-raft.client.timeout). It may still catch up. Check that its group has a"
              + " leader.");
      return;
    }
    SchedulerTimers.once(
        system.scheduler(),
        InternalLimits.RETRY_BACKOFF,
        () -> poll(target),
        RaftDispatchers.clients(system));
  }

  private void fail(String reason) {
    caughtUp.completeExceptionally(new OutcomeUnknown(reason));
  }
}
