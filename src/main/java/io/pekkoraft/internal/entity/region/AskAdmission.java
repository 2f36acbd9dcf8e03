package io.pekkoraft.internal.entity.region;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Admission control for the asks of one node to one entity type in one group. Without it, an
 * overloaded cluster would spend its time on commands whose senders have given up. Thread-safe.
 *
 * <p>Refusals begin when a backlog has lasted for a quarter of an ask's timeout, and the earlier
 * asks would take another quarter at their recent rate (Little's law). They then keep the wait at a
 * tenth of the timeout. So a burst is admitted, and a standing queue is cut, as in CoDel (Nichols
 * and Jacobson, 2012).
 */
public final class AskAdmission {
  /**
   * There is a backlog while so many entities have unanswered asks. Fewer might not keep the group
   * busy, and a few slow entities must not shut out the others.
   */
  static final int BACKLOG_ENTITIES = 32;

  private static final int TIMEOUT_PER_BURST = 4;
  private static final int TIMEOUT_PER_WAIT = 10;

  /** The rate is measured over one to two of these periods. */
  private static final long PERIOD_NANOS = Duration.ofSeconds(1).toNanos();

  private final Map<String, Integer> unansweredById = new HashMap<>();
  private long unanswered;
  private long ended;
  private long backlogSince;
  private OptionalLong lastRefusal = OptionalLong.empty();
  private Sample older = new Sample(0, 0);
  private Sample newer = older;

  /** The number of asks that had ended at a time. */
  private record Sample(long nanos, long ended) {}

  /**
   * Counts an ask until {@link #ended}, or returns false.
   *
   * @param now a monotonic clock, in nanoseconds
   */
  public synchronized boolean tryAdmit(String persistenceId, Duration timeout, long now) {
    var isRefusing = lastRefusal.isPresent() && now - lastRefusal.getAsLong() <= PERIOD_NANOS;
    if (unansweredById.size() >= BACKLOG_ENTITIES) {
      var burstNanos = timeout.toNanos() / TIMEOUT_PER_BURST;
      if (wouldWaitLongerThan(isRefusing ? timeout.toNanos() / TIMEOUT_PER_WAIT : burstNanos, now)
          && now - backlogSince > burstNanos) {
        lastRefusal = OptionalLong.of(now);
        return false;
      }
    } else if (!isRefusing) {
      // A queue that is short only because of refusals does not end the backlog.
      backlogSince = now;
      newer = new Sample(now, ended);
      older = newer;
    }
    unansweredById.merge(persistenceId, 1, Integer::sum);
    unanswered++;
    return true;
  }

  private boolean wouldWaitLongerThan(long maxNanos, long now) {
    if (now - newer.nanos() > PERIOD_NANOS) {
      older = newer;
      newer = new Sample(now, ended);
    }
    return (double) unanswered * (now - older.nanos())
        > (double) maxNanos * (ended - older.ended());
  }

  /** Called once for each admitted ask, whatever its outcome. */
  public synchronized void ended(String persistenceId) {
    unansweredById.computeIfPresent(persistenceId, (id, count) -> count == 1 ? null : count - 1);
    unanswered--;
    ended++;
  }
}
