package io.pekkoraft.internal.eventstore.replica;

import java.time.Duration;
import java.util.OptionalLong;

/** Ends what a node holds for a copy that does not go on. */
final class CopyTimeout {
  /** Long enough for the restart of a node. */
  static final Duration MAX_IDLE = Duration.ofMinutes(15);

  private OptionalLong firstCheck = OptionalLong.empty();

  /** Called regularly. The time counts from the first call. */
  boolean hasExpired(long nowNanos) {
    firstCheck = OptionalLong.of(firstCheck.orElse(nowNanos));
    return nowNanos - firstCheck.getAsLong() > MAX_IDLE.toNanos();
  }
}
