package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * A cache of deserialized commands on the leader. Before the leader appends a command of the
 * application, it deserializes the command's bytes to check that they are readable. The resulting
 * object is kept here until the {@link Applier} applies the entry, which saves a second
 * deserialization.
 *
 * <p>The cache holds the deserialized object instead of the object that the client submitted,
 * because the client's object may differ from what the followers deserialize.
 */
public final class DecodedCommands {
  private final Deque<Decoded> commands = new ArrayDeque<>();

  private record Decoded(long index, Command<?> command) {}

  /**
   * Caches the command of the entry at {@code index}. The index must be higher than the indexes of
   * all commands in the cache.
   */
  public void add(LogIndex index, Command<?> command) {
    commands.addLast(new Decoded(index.value(), command));
  }

  /**
   * Removes and returns the command of the entry at {@code index}, or returns null if that command
   * is not cached. Because the command is removed, a second attempt to apply the entry deserializes
   * a fresh object, even if the command handler has modified the cached object.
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

  /** Moves the commands up to and including the index {@code last} to another cache. */
  public void moveThrough(LogIndex last, DecodedCommands target) {
    while (!commands.isEmpty() && commands.peekFirst().index() <= last.value()) {
      target.commands.addLast(commands.removeFirst());
    }
  }

  /**
   * Removes all cached commands. This method must be called when the leader steps down, because the
   * next leader may overwrite the entries to which the commands belong.
   */
  public void clear() {
    commands.clear();
  }
}
