package io.pekkoraft.testkit;

import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import io.pekkoraft.internal.core.raft.rules.apply.PublishedValues;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Checks that each simulated subscriber receives the values of its keys published after its
 * starting point exactly once and in order, unless its subscription fails with a justified error.
 * This class is one of the {@link Oracles}, the checkers that observe a simulated run and fail it
 * when a rule is violated.
 *
 * <p>A command handler can publish values, and the values of one command form a
 * <em>notification</em>. This oracle takes the expected notifications directly from the command
 * handlers, so that it does not depend on the copies that the peers keep for subscribers, which are
 * under test.
 */
final class NotificationOracle {
  private final Oracles.Violations violations;
  private final NavigableMap<LogIndex, Published> published = new TreeMap<>();

  /**
   * What one command has published.
   *
   * @param keys the key of each value, including the values that were lost
   */
  private record Published(List<String> keys, PublishedValues kept) {
    long countOf(Keys selected) {
      return keys.stream().filter(key -> isSelected(key, selected)).count();
    }

    SerializedNotification valuesOf(Keys selected) {
      var all = kept.select(Keys.all()).values();
      return new SerializedNotification(
          kept.index(),
          IntStream.range(0, all.size())
              .filter(i -> isSelected(kept.keys().get(i), selected))
              .mapToObj(all::get)
              .toList());
    }

    /** Does not call {@link Keys#matches}, which is under test. */
    private static boolean isSelected(String key, Keys selected) {
      return key.startsWith(selected.key())
          && (!selected.exact() || key.length() == selected.key().length());
    }
  }

  NotificationOracle(Oracles.Violations violations) {
    this.violations = violations;
  }

  /** Records the values that a command has published when a peer applied it. */
  void published(List<String> keys, PublishedValues kept) {
    published.putIfAbsent(kept.index(), new Published(keys, kept));
  }

  /** Returns true if a value of {@code keys} was published after {@code position}. */
  boolean hasValuesAfter(LogIndex position, Keys keys) {
    return firstAfter(position, keys).isPresent();
  }

  private Optional<Published> firstAfter(LogIndex position, Keys keys) {
    for (var each : published.tailMap(position, false).values()) {
      if (each.countOf(keys) > 0) {
        return Optional.of(each);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the log index of the last applied command that published values, or 0 if no command has
   * published any.
   */
  LogIndex lastPublished() {
    return published.isEmpty() ? LogIndex.ZERO : published.lastKey();
  }

  /**
   * Checks the starting point of a subscription that was opened without a start index. Such a
   * subscription must not deliver values that were published before the subscriber started.
   *
   * @param after the log index after which the subscription starts
   * @param publishedBefore the result of {@link #lastPublished} when the subscriber started
   */
  void opened(PeerId subscriber, LogIndex after, LogIndex publishedBefore) {
    violations.require(
        after.isAtLeast(publishedBefore),
        "a subscription without a start index receives no earlier values: %s begins after index %s,"
            + " but index %s was applied before the subscriber started",
        subscriber,
        after,
        publishedBefore);
  }

  /**
   * Checks that {@code next}, which a subscriber has just received, is the first notification of
   * {@code keys} after {@code position}, and lacks no value.
   *
   * @param position the log index up to which the subscriber had already received all notifications
   */
  void received(
      PeerId subscriber,
      Keys keys,
      LogIndex position,
      SerializedNotification next,
      CommandCodec codec) {
    var expected = firstAfter(position, keys).orElse(null);
    violations.require(
        expected != null
            && expected.countOf(keys) == next.values().size()
            && isSame(expected.valuesOf(keys), next, codec),
        "a subscriber gets each value once and in order: after index %s, %s gets %s instead of %s",
        position,
        subscriber,
        next,
        expected == null ? "nothing" : expected.valuesOf(keys));
  }

  /**
   * Returns true if two notifications have the same log index, and the same bytes or equal
   * deserialized values. Both the bytes and the values are compared, because equal values may be
   * serialized to different bytes, and a value's class may not implement {@code equals}.
   */
  private static boolean isSame(
      SerializedNotification one, SerializedNotification other, CommandCodec codec) {
    return one.equals(other)
        || ContentEquality.areEqual(
            one.decode(Object.class, codec), other.decode(Object.class, codec));
  }

  /**
   * Checks that the error with which a subscription has failed is justified. For example, a
   * subscriber may be told that values were discarded before it could receive them only if values
   * were published after {@code position}.
   *
   * @param position the log index up to which the subscriber had received all notifications
   */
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
          "a subscriber fails only for a valid reason: the last published values have index %s, and"
              + " %s at index %s fails with %s",
          lastPublished(),
          subscriber,
          position,
          failure);
    }
  }
}
