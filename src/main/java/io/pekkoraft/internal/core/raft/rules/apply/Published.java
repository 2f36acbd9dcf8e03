package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CannotApplyException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A notification as peers keep and send it: the serialized values that one command has published.
 *
 * @param values empty if they are lost; a subscriber then gets an error
 */
public record Published(LogIndex index, List<Bytes> values) {
  /**
   * The maximum {@link #size}. It fits into the smallest frame between nodes. It is no setting,
   * because all peers must refuse the same commands.
   */
  public static final int MAX_BYTES = 512 * 1024;

  /** Counted for each value, so that a limit on the size also limits the number of values. */
  private static final int OVERHEAD_BYTES = 64;

  /**
   * Serializes the values of an effect; empty if there are none. Each peer does so when it applies
   * the command, with or without subscribers, so that all peers refuse the same commands.
   *
   * @param canUndo whether the effect can still be refused. If not, invalid values are lost
   * @throws CommandFailed if a value can't be serialized, or the values are too large
   */
  public static Optional<Published> of(
      LogIndex index, List<Object> values, CommandCodec codec, BooleanSupplier canUndo) {
    if (values.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(encode(index, values, codec));
    } catch (CommandFailed refusal) {
      if (canUndo.getAsBoolean()) {
        throw refusal;
      }
      return Optional.of(new Published(index, List.of()));
    }
  }

  private static Published encode(LogIndex index, List<Object> values, CommandCodec codec) {
    var published = new Published(index, values.stream().map(it -> encode(it, codec)).toList());
    if (published.size() > MAX_BYTES) {
      throw EffectRefusal.because(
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
      throw EffectRefusal.forLackOfSerializer(problem, value, e);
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
