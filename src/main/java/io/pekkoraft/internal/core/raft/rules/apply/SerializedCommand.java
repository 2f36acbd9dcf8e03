package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.Command;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec.Encoded;
import org.jspecify.annotations.Nullable;

/**
 * A command that its sender has serialized and checked. It takes the place of the command in a
 * request, so that neither a retry nor the leader's thread has to serialize the command again.
 * Thread-safe.
 */
public final class SerializedCommand<R> implements Command<R> {
  private final Class<?> type;
  private final Bytes bytes;

  /** The object that was deserialized from {@link #bytes}, until a peer has taken it. */
  private @Nullable Object copy;

  /**
   * Wraps the serialized form of a command.
   *
   * @param type the class of the command, which declares the type of its result
   * @param encoded the bytes, with a deserialized copy to which nothing else refers, if there is
   *     one
   */
  public SerializedCommand(Class<?> type, Encoded encoded) {
    this.type = type;
    this.bytes = encoded.bytes();
    this.copy = encoded.readBack();
  }

  /** Returns the application's class of a command that may have been serialized. */
  public static Class<?> typeOf(Command<?> command) {
    return command instanceof SerializedCommand<?> it ? it.type : command.getClass();
  }

  public Bytes bytes() {
    return bytes;
  }

  /**
   * Returns the bytes with a deserialized copy for one leader. The sender's copy is handed out only
   * once, because a handler may modify the copy or keep it in its state.
   *
   * @throws ApplicationFailure if the bytes cannot be deserialized
   */
  public Encoded readBackWith(CommandCodec codec) {
    var taken = takeCopy();
    return new Encoded(bytes, taken == null ? codec.readBack(bytes) : taken);
  }

  private synchronized @Nullable Object takeCopy() {
    var taken = copy;
    copy = null;
    return taken;
  }

  /** Returns this command as a peer in another process would receive it. */
  public SerializedCommand<R> withoutCopy() {
    return new SerializedCommand<>(type, new Encoded(bytes, null));
  }

  @Override
  public String toString() {
    return type.getName() + "[" + bytes + "]";
  }
}
