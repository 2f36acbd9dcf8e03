package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.projection.view.RowFault;
import java.time.Duration;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import scala.Product;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.DurationConverters;

/** What one of Pekko's recovery strategies says about a failure of a handler. */
record RecoveryRule(int retries, Duration delay, boolean skips) {
  /**
   * Pekko's strategies have no public accessors, and Java can't name their classes. But they are
   * values. So a strategy is recognized by building an equal one with Pekko's public factories.
   *
   * @throws IllegalArgumentException if a later version of Pekko has added the strategy
   */
  static RecoveryRule of(HandlerRecoveryStrategy strategy) {
    if (strategy.equals(HandlerRecoveryStrategy.fail())) {
      return new RecoveryRule(0, Duration.ZERO, false);
    } else if (strategy.equals(HandlerRecoveryStrategy.skip())) {
      return new RecoveryRule(0, Duration.ZERO, true);
    }
    var retries = partOf(strategy, Integer.class);
    var delay = partOf(strategy, FiniteDuration.class);
    var skips = strategy.equals(HandlerRecoveryStrategy.retryAndSkip(retries, delay));
    if (!skips && !strategy.equals(HandlerRecoveryStrategy.retryAndFail(retries, delay))) {
      throw unknown(strategy);
    }
    return new RecoveryRule(retries, DurationConverters.toJava(delay), skips);
  }

  private static <T> T partOf(HandlerRecoveryStrategy strategy, Class<T> type) {
    if (strategy instanceof Product parts) {
      for (var index = 0; index < parts.productArity(); index++) {
        if (type.isInstance(parts.productElement(index))) {
          return type.cast(parts.productElement(index));
        }
      }
    }
    throw unknown(strategy);
  }

  private static IllegalArgumentException unknown(HandlerRecoveryStrategy strategy) {
    return new IllegalArgumentException(
        "The recovery strategy "
            + strategy
            + " is not supported. Use fail, skip, retryAndFail or retryAndSkip.");
  }

  /** A fault that is not the envelope's would take all following envelopes along. */
  boolean skipsAfter(Throwable failure) {
    return skips && ExceptionCauses.of(failure).stream().noneMatch(RecoveryRule::isFaultOfOthers);
  }

  /** A handler may itself call the store or a Raft group, for example to read a view. */
  private static boolean isFaultOfOthers(Throwable cause) {
    if (cause instanceof CommandRefused refused) {
      return refused.reason() == CommandRefused.Reason.DISK_FULL
          || refused.reason() == CommandRefused.Reason.EVICTED;
    }
    return cause instanceof RowFault.Unreadable
        || cause instanceof RowFault.SerializerFailed
        || cause instanceof RaftException && !(cause instanceof CommandFailed);
  }
}
