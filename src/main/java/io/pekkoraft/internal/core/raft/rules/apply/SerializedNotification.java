package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.List;
import java.util.Optional;

/**
 * The serialized values that one subscriber has selected from the {@link PublishedValues} of one
 * command. Peers send them in this form to the subscriber, which calls {@link #decode}.
 *
 * @param index the log index of the command
 * @param values the serialized values, in the order in which the command published them
 */
public record SerializedNotification(LogIndex index, List<Bytes> values) {
  /**
   * The maximum {@link #size} of a notification, in bytes. A notification of this size fits into
   * one network frame even with the smallest frame size limit between nodes.
   */
  public static final int MAX_BYTES = 512 * 1024;

  /**
   * The number of bytes that {@link #size} adds for each value, so that a limit on the size also
   * limits the number of values.
   */
  static final int OVERHEAD_BYTES = 64;

  /** Returns the total size of the values in bytes, including a fixed overhead for each value. */
  public long size() {
    var size = 0L;
    for (var value : values) {
      size += OVERHEAD_BYTES + value.size();
    }
    return size;
  }

  /**
   * Deserializes the values and returns a notification with the values that are instances of {@code
   * type}, or empty if no value has that type.
   *
   * @throws SubscriptionFailed if a value cannot be deserialized. Such a value cannot be ignored,
   *     because it may be of the requested type
   */
  public <T> Optional<Notification<T>> decode(Class<T> type, CommandCodec codec) {
    try {
      var selected =
          values.stream().map(codec::decode).filter(type::isInstance).map(type::cast).toList();
      return selected.isEmpty()
          ? Optional.empty()
          : Optional.of(new Notification<>(index, selected));
    } catch (ApplicationFailure e) {
      throw new SubscriptionFailed(
          SubscriptionFailed.Reason.NOT_DESERIALIZABLE,
          "A value that was published at index "
              + index
              + " can't be deserialized. This node needs the classes and serializers of all values"
              + " that the group publishes. Cause: "
              + e.getMessage());
    }
  }
}
