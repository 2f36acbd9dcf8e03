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
 * Reports the commands that a leader rejects, in the metrics and in {@link ProposalsRefused}
 * events. An overloaded leader may reject thousands of commands per second, so the events are
 * aggregated. For each reason, the number of rejected commands is published at most once per
 * second, and once more when the leader steps down.
 */
public final class RefusalReporter {
  private static final Duration REFUSALS_INTERVAL = Duration.ofSeconds(1);

  private final PeerContext context;

  private final PeerState state;
  private final Map<Reason, Unreported> unreported = new EnumMap<>(Reason.class);

  /**
   * The rejections for one reason that have not been published yet.
   *
   * @param count the number of commands that were rejected since the last event
   * @param reportedAt the time at which the last event was published, in nanoseconds
   */
  private record Unreported(int count, long reportedAt) {}

  RefusalReporter(PeerContext context, PeerState state) {
    this.context = context;
    this.state = state;
  }

  void add(RaftException refusal) {
    if (refusal instanceof CommandRefused refused
        && refused.reason() == CommandRefused.Reason.TIMER_COMMAND) {
      return; // The client's mistake, about which an operator can do nothing.
    }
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

  /**
   * Publishes the unreported rejections for each reason whose last event is at least one second
   * old.
   */
  public void publishDue() {
    var interval = REFUSALS_INTERVAL.toNanos();
    publishIf(refusals -> context.nanoTime() - refusals.reportedAt() >= interval);
  }

  /** Publishes all unreported rejections at once, however recent the last event is. */
  public void publishAll() {
    publishIf(refusals -> true);
  }

  private void publishIf(Predicate<Unreported> isDue) {
    unreported.forEach((reason, refusals) -> {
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
