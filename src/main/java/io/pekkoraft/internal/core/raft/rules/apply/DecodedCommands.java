package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The commands that a leader has deserialized before it appended them, to check that they are
 * readable. It applies these objects, and so saves a second deserialization. They are never the
 * clients' own objects, which may differ from what the followers read.
 */
public final class DecodedCommands {
  private final Deque<Decoded> commands = new ArrayDeque<>();

  private record Decoded(long index, Command<?> command) {}

  /** Keeps the command of the entry at {@code index}, which must follow those added before. */
  public void add(LogIndex index, Command<?> command) {
    commands.addLast(new Decoded(index.value(), command));
  }

  /**
   * Removes and returns the command of an entry; null if there is none. A second attempt to apply
   * the entry thus gets a fresh object, even if the handler has modified the first.
   */
  @Nullable Command<?> take(LogIndex index) {
    while (!commands.isEmpty() && commands.peekFirst().index() <= index.value()) {
      var first = commands.removeFirst();
      if (first.index() == index.value()) {
        return first.command();
      }
    }
    return null;
  }

  /** Call it when the leader steps down, because another leader may replace its entries. */
  public void clear() {
    commands.clear();
  }
}
