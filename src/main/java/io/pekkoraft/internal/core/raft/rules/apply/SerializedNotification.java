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
 * A notification as peers keep and send it: the serialized values that one command has published.
 *
 * @param values in the order in which the command has published them
 */
public record SerializedNotification(LogIndex index, List<Bytes> values) {
  /** The maximum {@link #size}. It fits into the smallest frame between nodes. */
  public static final int MAX_BYTES = 512 * 1024;

  /** Counted for each value, so that a limit on the size also limits the number of values. */
  private static final int OVERHEAD_BYTES = 64;

  /** Thrown if the values of a command can't be sent to subscribers. The message is a clause. */
  public static final class UndeliverableException extends RuntimeException {
    private UndeliverableException(String problem) {
      super(problem);
    }
  }

  /**
   * Serializes the values of an effect. Each peer does so when it applies the command, because a
   * subscriber may ask for the values later.
   *
   * @throws UndeliverableException if a value can't be serialized, or the values are too large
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
      return codec.encode(value);
    } catch (ApplicationFailure e) {
      var problem = "a published " + value.getClass().getName() + " can't be serialized";
      if (!e.isDeterministic()) {
        throw new CannotApplyException("On this peer, " + problem + ": " + e.getMessage(), e);
      }
      throw new UndeliverableException(
          problem + ". " + EffectRefusal.adviceFor(value) + ". Cause: " + e.getMessage());
    }
  }

  /** The size of the values in bytes, with an overhead for each. */
  public long size() {
    var size = 0L;
    for (var value : values) {
      size += OVERHEAD_BYTES + value.size();
    }
    return size;
  }

  /**
   * The notification for a subscriber to {@code type}; empty if no value has that type.
   *
   * @throws SubscriptionFailed if a value can't be deserialized, because it may have that type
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
