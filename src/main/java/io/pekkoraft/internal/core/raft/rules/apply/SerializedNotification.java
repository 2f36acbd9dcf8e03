package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CannotApplyException;
import java.util.List;
import java.util.Optional;

/**
 * The serialized values that one command has published to subscribers. Peers keep these values in a
 * {@link NotificationBuffer} and send them in this form to subscribers, which call {@link #decode}.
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
  private static final int OVERHEAD_BYTES = 64;

  /**
   * Thrown if the values that a command has published cannot be sent to subscribers. The
   * exception's message is worded to follow "because" in a longer message.
   */
  public static final class UndeliverableException extends RuntimeException {
    private UndeliverableException(String problem) {
      super(problem);
    }
  }

  /**
   * Serializes the values that a command publishes. Every peer does this when it applies the
   * command, because a subscriber may request the values from that peer later.
   *
   * @throws UndeliverableException if a value cannot be serialized unchanged and the other peers
   *     are expected to fail in the same way, or if the values exceed {@link #MAX_BYTES}
   * @throws CannotApplyException if a value cannot be serialized for a reason that may be specific
   *     to this process, such as too little memory
   */
  public static SerializedNotification of(LogIndex index, List<Object> values, CommandCodec codec) {
    var published =
        new SerializedNotification(index, values.stream().map(it -> encode(it, codec)).toList());
    if (published.size() > MAX_BYTES) {
      throw new UndeliverableException(
          "its published values have "
              + published.size()
              + " bytes, and the limit is "
              + MAX_BYTES
              + ". Publish fewer or smaller values.");
    }
    return published;
  }

  private static Bytes encode(Object value, CommandCodec codec) {
    try {
      return codec.encodePublished(value);
    } catch (ApplicationFailure e) {
      if (e.getCause() instanceof CommandCodec.ChangedValueException changed) {
        throw new UndeliverableException("a published " + changed.getMessage());
      }
      var problem = "a published " + value.getClass().getName() + " can't be serialized";
      if (!e.isDeterministic()) {
        throw new CannotApplyException("On this peer, " + problem + ": " + e.getMessage(), e);
      }
      throw new UndeliverableException(
          problem + ". " + EffectRefusal.adviceFor(value) + ". Cause: " + e.getMessage());
    }
  }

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
