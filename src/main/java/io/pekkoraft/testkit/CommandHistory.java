package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** The commands that led to a state, as an immutable linked list. */
final class CommandHistory {
  private static final CommandHistory NONE = new CommandHistory(null, LogIndex.ZERO, null, 0);

  private final CommandHistory previous;
  private final LogIndex lastIndex;
  private final Command<?> command;
  private final int size;
  private List<Command<?>> commands;

  private CommandHistory(
      CommandHistory previous, LogIndex lastIndex, Command<?> command, int size) {
    this.previous = previous;
    this.lastIndex = lastIndex;
    this.command = command;
    this.size = size;
  }

  static CommandHistory none() {
    return NONE;
  }

  /** A new history that ends with {@code next}, which was applied at {@code index}. */
  CommandHistory append(LogIndex index, Command<?> next) {
    return new CommandHistory(this, index, next, size + 1);
  }

  /** The log index of the last command; zero if the history is empty. */
  LogIndex lastIndex() {
    return lastIndex;
  }

  int size() {
    return size;
  }

  /** All commands, oldest first. */
  List<Command<?>> commands() {
    if (commands == null) {
      var all = new ArrayList<Command<?>>(Collections.nCopies(size, null));
      for (var history = this; history.previous != null; history = history.previous) {
        all.set(history.size - 1, history.command);
      }
      commands = Collections.unmodifiableList(all);
    }
    return commands;
  }
}
