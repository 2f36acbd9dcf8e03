package io.pekkoraft.testkit;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@link RaftEntityTestKit#runCommand(Object)}. A method throws an {@link
 * AssertionError} if its value is missing or has another type.
 */
public sealed class CommandResult<Command, Event, State> permits CommandResultWithReply {
  private final Command command;
  private final List<Event> events;
  private final State state;

  CommandResult(Command command, List<Event> events, State state) {
    this.command = command;
    this.events = events;
    this.state = state;
  }

  /** The command that was run. */
  public Command command() {
    return command;
  }

  /** The events that the command has persisted. */
  public List<Event> events() {
    return events;
  }

  /** Whether the command has persisted nothing. */
  public boolean hasNoEvents() {
    return events.isEmpty();
  }

  /** The first event. */
  public Event event() {
    if (hasNoEvents()) {
      throw new AssertionError(command + " has persisted no event.");
    }
    return events.get(0);
  }

  /** The first event, which must be an instance of {@code type}. */
  public <E extends Event> E eventOfType(Class<E> type) {
    return requireType(type, event());
  }

  /** The state after the command. Later commands change this object if it is mutable. */
  public State state() {
    return state;
  }

  /** The state after the command, which must be an instance of {@code type}. */
  public <S extends State> S stateOfType(Class<S> type) {
    return requireType(type, state);
  }

  static <T> T requireType(Class<T> type, @Nullable Object value) {
    if (!type.isInstance(value)) {
      throw new AssertionError("Expected a " + type.getName() + ", but got " + value + ".");
    }
    return type.cast(value);
  }
}
