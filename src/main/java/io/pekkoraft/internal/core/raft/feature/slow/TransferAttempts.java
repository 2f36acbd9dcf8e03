package io.pekkoraft.internal.core.raft.feature.slow;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Decides to which follower, and when, a leader with a backlog next tries to transfer leadership. A
 * follower may look best and still decline, for example because it cannot apply an entry. The
 * followers are therefore tried in turn, and the pause doubles when all have been tried.
 */
@NullMarked
final class TransferAttempts {
  private static final long FIRST_PAUSE_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long MAX_PAUSE_NANOS = 64 * FIRST_PAUSE_NANOS;

  private final Set<PeerId> tried = new TreeSet<>();
  private long pauseNanos = FIRST_PAUSE_NANOS;
  private long dueNanos;

  TransferAttempts(long nowNanos) {
    this.dueNanos = nowNanos;
  }

  /**
   * Returns the target of an attempt that is due, and records the attempt.
   *
   * @param best returns the best target among the followers that match a predicate
   */
  Optional<PeerId> next(Function<Predicate<PeerId>, Optional<PeerId>> best, long nowNanos) {
    if (nowNanos - dueNanos < 0) {
      return Optional.empty();
    }
    var target = best.apply(it -> !tried.contains(it)).or(() -> best.apply(_ -> true));
    if (target.isPresent()) {
      if (tried.contains(target.get())) {
        tried.clear();
        pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
      }
      tried.add(target.get());
      dueNanos = nowNanos + pauseNanos;
    }
    return target;
  }
}
