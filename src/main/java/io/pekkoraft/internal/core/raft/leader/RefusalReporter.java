package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused.Reason;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Publishes the number of refused commands, for each reason at most once per second, and once more
 * when the leader steps down.
 */
public final class RefusalReporter {
  private static final Duration REFUSALS_INTERVAL = Duration.ofSeconds(1);

  private final PeerContext context;

  private final PeerState state;
  private final Map<Reason, Unreported> unreported = new EnumMap<>(Reason.class);

  /**
   * The number of refusals since the last report, which was made at {@code reportedAt} (in
   * nanoseconds).
   */
  private record Unreported(int count, long reportedAt) {}

  RefusalReporter(PeerContext context, PeerState state) {
    this.context = context;
    this.state = state;
  }

  void add(RaftException refusal) {
    var reason = reason(refusal);
    context.metrics().refused(reason);
    var before = unreported.get(reason);
    if (before == null) {
      publish(reason, 1);
    } else {
      unreported.put(reason, new Unreported(before.count() + 1, before.reportedAt()));
      publishDue();
    }
  }

  /** Publishes the unreported refusals of each reason whose interval has passed. */
  public void publishDue() {
    var interval = REFUSALS_INTERVAL.toNanos();
    publishIf(refusals -> context.nanoTime() - refusals.reportedAt() >= interval);
  }

  /** Publishes all unreported refusals, without waiting for the interval. */
  public void publishAll() {
    publishIf(refusals -> true);
  }

  private void publishIf(Predicate<Unreported> isDue) {
    unreported.forEach(
        (reason, refusals) -> {
          if (refusals.count() > 0 && isDue.test(refusals)) {
            publish(reason, refusals.count());
          }
        });
  }

  private void publish(Reason reason, int count) {
    unreported.put(reason, new Unreported(0, context.nanoTime()));
    context.publish(new ProposalsRefused(state.group(), state.id(), reason, count));
  }

  private Reason reason(RaftException refusal) {
    if (refusal instanceof Overloaded) {
      return context.whyClosed().isPresent() ? Reason.CLOSED : Reason.OVERLOADED;
    }
    if (refusal instanceof CommandRefused refused) {
      return refused.reason() == CommandRefused.Reason.TOO_LARGE
          ? Reason.TOO_LARGE
          : Reason.NOT_SERIALIZABLE;
    }
    return Reason.TRANSFERRING_LEADERSHIP;
  }
}
