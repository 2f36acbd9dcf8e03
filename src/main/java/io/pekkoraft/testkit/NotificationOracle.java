package io.pekkoraft.testkit;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Checks that each subscriber gets each published value once and in order, or an error that has a
 * cause. It learns the values from the command handlers, and not from the peers' buffers.
 */
final class NotificationOracle {
  private final Oracles.Violations violations;
  private final NavigableMap<LogIndex, SerializedNotification> published = new TreeMap<>();

  NotificationOracle(Oracles.Violations violations) {
    this.violations = violations;
  }

  /** Records the values of a command that a peer has applied. */
  void published(SerializedNotification values) {
    violations.require(
        values.size() <= SerializedNotification.MAX_BYTES,
        "the values of a command fit into %s bytes: those at index %s have %s",
        SerializedNotification.MAX_BYTES,
        values.index(),
        values.size());
    published.putIfAbsent(values.index(), values);
  }

  /** The index of the last command with values that any peer has applied; 0 if there is none. */
  LogIndex lastPublished() {
    return published.isEmpty() ? LogIndex.ZERO : published.lastKey();
  }

  /**
   * Checks the start of a subscription from now on.
   *
   * @param publishedBefore {@link #lastPublished} when the subscriber started
   */
  void opened(PeerId subscriber, LogIndex after, LogIndex publishedBefore) {
    violations.require(
        after.isAtLeast(publishedBefore),
        "a subscription from now on has no earlier values: %s begins after index %s, but index %s"
            + " was applied before it started",
        subscriber,
        after,
        publishedBefore);
  }

  /** Checks the notification that a subscriber gets after all those through {@code position}. */
  void received(
      PeerId subscriber, LogIndex position, SerializedNotification next, CommandCodec codec) {
    var expected = published.higherEntry(position);
    violations.require(
        expected != null && isSame(expected.getValue(), next, codec),
        "a subscriber gets each value once and in order: after index %s, %s gets %s instead of %s",
        position,
        subscriber,
        next,
        expected == null ? "nothing" : expected.getValue());
  }

  /** Equal values may have different bytes, and values with equal bytes may lack {@code equals}. */
  private static boolean isSame(
      SerializedNotification one, SerializedNotification other, CommandCodec codec) {
    return one.equals(other)
        || one.decode(Object.class, codec).equals(other.decode(Object.class, codec));
  }

  /** Checks that a subscriber's error has a cause. */
  void failed(PeerId subscriber, LogIndex position, RaftException failure) {
    if (failure instanceof SubscriptionFailed failed) {
      var hasCause =
          switch (failed.reason()) {
            case VALUES_DISCARDED -> lastPublished().isAfter(position);
            case NO_SUCH_INDEX -> position.isAfter(lastPublished());
            case OTHER_GROUP, UNAVAILABLE, TOO_MANY_SUBSCRIBERS, NOT_DESERIALIZABLE -> true;
          };
      violations.require(
          hasCause,
          "a subscriber fails only for a cause: the last values have index %s, and %s at index %s"
              + " fails with %s",
          lastPublished(),
          subscriber,
          position,
          failure);
    }
  }
}
