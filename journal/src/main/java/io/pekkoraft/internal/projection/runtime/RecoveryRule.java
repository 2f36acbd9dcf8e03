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

/**
 * The parameters of one of Pekko Projection's {@code HandlerRecoveryStrategy} values. {@link
 * HandlerRecovery} uses them to decide what happens when a handler fails on an envelope.
 *
 * @param retries the maximum number of retries for one envelope
 * @param delay the delay before each retry
 * @param skips true if the strategy is to skip the envelope after the last retry (but see {@link
 *     #skipsAfter}), false if it is to fail the projection
 */
record RecoveryRule(int retries, Duration delay, boolean skips) {
  /**
   * Extracts the parameters of a strategy. Pekko's strategies have no public accessors, and Java
   * code cannot refer to their classes. They are compared by value, however, so this method
   * recognizes a strategy by building an equal strategy with Pekko's public factory methods.
   *
   * @throws IllegalArgumentException if the strategy is unknown, because a later version of Pekko
   *     has added it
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

  /**
   * Returns true if the strategy may skip the envelope after the given failure. A failure that
   * {@link #isFaultOfOthers} recognizes as unrelated to the envelope, such as a full disk in the
   * event store, does not allow a skip, because all following envelopes could fail and be skipped
   * too.
   */
  boolean skipsAfter(Throwable failure) {
    return skips && ExceptionCauses.of(failure).stream().noneMatch(RecoveryRule::isFaultOfOthers);
  }

  /**
   * Returns true for certain exceptions that indicate a problem with the event store, a Raft group
   * or the serialization of a view's rows, rather than with the envelope. A view is a set of tables
   * in the event store that a projection fills. A handler can throw such an exception because it
   * may itself call the store or a Raft group, for example to read a view.
   */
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
