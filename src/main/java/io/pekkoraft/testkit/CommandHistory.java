package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The commands that led to a state of a simulated state machine, as an immutable linked list.
 *
 * <p>{@link ObservedStateMachine} keeps a history next to each state, so that the simulator can
 * compare which commands the peers have applied. Successive histories share their common prefix, so
 * appending a command copies nothing.
 */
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

  /**
   * Returns a new history that consists of this history followed by {@code next}, which was applied
   * at the log index {@code index}.
   */
  CommandHistory append(LogIndex index, Command<?> next) {
    return new CommandHistory(this, index, next, size + 1);
  }

  /** Returns the log index of the last command, or zero if the history is empty. */
  LogIndex lastIndex() {
    return lastIndex;
  }

  int size() {
    return size;
  }

  /** Returns all commands of this history, oldest first. */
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
