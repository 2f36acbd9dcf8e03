package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.pattern.Patterns;

/**
 * Asks the peers of a group whether their states differ, for backups and for the end of a repair.
 */
public record StateDifferences(GroupPeers peers) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** Fails with a {@link SnapshotException} if a peer that answers reports a difference. */
  public CompletionStage<Done> requireNone() {
    return explanations()
        .thenApply(all -> {
          Optional<Problem> difference =
              all.stream().flatMap(StateDifferences::differences).findFirst();
          if (difference.isPresent()) {
            throw new SnapshotException(
                "The states of group "
                    + peers.group()
                    + " differ, so it is unknown which one to back up. "
                    + difference.get().description());
          }
          return Done.done();
        });
  }

  /**
   * Completes when each member that answers has applied {@code repair} and reports no difference.
   * Fails with {@link OutcomeUnknown} once the {@link SystemClock} has passed {@code
   * deadlineNanos}.
   */
  public CompletionStage<LogPosition> whenRepaired(LogPosition repair, long deadlineNanos) {
    return explanations()
        .thenCompose(all -> {
          List<PeerId> waiting =
              all.stream().filter(it -> isWaiting(it, repair)).map(Explanation::peer).toList();
          if (waiting.isEmpty()) {
            return CompletableFuture.completedStage(repair);
          } else if (SystemClock.of(peers.system()).nanoTime() - deadlineNanos > 0) {
            throw new OutcomeUnknown(
                "Group "
                    + peers.group()
                    + " serves the chosen state, but "
                    + waiting
                    + " have not received it yet. They answer no requests until they have."
                    + " `pekko-raft ctl explain` shows their progress.");
          }
          return Patterns.after(
              POLL_INTERVAL, peers.system(), () -> whenRepaired(repair, deadlineNanos));
        });
  }

  private static boolean isWaiting(Explanation peer, LogPosition repair) {
    return peer.status()
        .filter(status -> status.isMember() && !status.incarnationMismatch())
        .filter(status ->
            repair.index().isAfter(status.lastApplied()) || differences(peer).findAny().isPresent())
        .isPresent();
  }

  private static Stream<Problem> differences(Explanation peer) {
    return peer.problems().stream().filter(it -> it.kind() == Problem.Kind.STATE_DIVERGED);
  }

  private CompletionStage<List<Explanation>> explanations() {
    return ExplanationCollector.of(
        peers.system(), peers.group(), peers.all(), ConfirmedLeader.STATUS_TIMEOUT);
  }
}
