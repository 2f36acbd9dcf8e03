package io.pekkoraft.sharding;

/** Handles the commands of an entity: decides which events to persist and what to reply. */
@FunctionalInterface
public interface CommandHandlerWithReply<Command, Event, State> {
  /**
   * Returns the effect of a command: the events to persist and the reply. If this method throws an
   * exception, nothing is persisted and the command fails with {@link
   * io.pekkoraft.RaftException.CommandFailed}.
   *
   * @param state the state after the events of all earlier commands, including uncommitted events
   */
  ReplyEffect<Event, State> apply(State state, Command command);
}
