package io.pekkoraft.sharding;

/**
 * An event-sourced entity whose events are replicated by a Raft group. Applications extend this
 * class, similar to Pekko's {@code EventSourcedBehaviorWithEnforcedReplies}.
 *
 * <p>The command handler runs on the node that leads the group. The state that it receives may
 * include uncommitted events of earlier commands. If these events are lost, the handler may be
 * called again for the same command with another state. The handler must therefore have no side
 * effects: no I/O, and no messages except the reply of its effect. The reply is sent when the
 * events are committed. The reply of an effect without events is sent when a quorum has confirmed
 * that the state is current (a linearizable read).
 *
 * <p>The event handler runs for each new event, and may run again when the entity is loaded. It
 * must be deterministic: no clock, no randomness, no I/O. States and events must be immutable, and
 * Pekko Serialization must support them.
 *
 * @param <Command> the type of the entity's commands
 * @param <Event> the type of the events, which are persisted
 * @param <State> the type of the entity's state
 */
public abstract class RaftEntity<Command, Event, State> {
  /** The state before the first event; must not be null. */
  public abstract State emptyState();

  /** The handler that decides, for each command, which events to persist and what to reply. */
  public abstract CommandHandlerWithReply<Command, Event, State> commandHandler();

  /** The handler that computes the state after an event. */
  public abstract EventHandler<State, Event> eventHandler();

  /** Creates the effects that a command handler returns. */
  protected final EffectFactories<Event, State> Effect() {
    return new EffectFactories<>();
  }

  /** A new builder for the result of {@link #commandHandler()}. */
  protected final CommandHandlerWithReplyBuilder<Command, Event, State>
      newCommandHandlerWithReplyBuilder() {
    return new CommandHandlerWithReplyBuilder<>();
  }

  /** A new builder for the result of {@link #eventHandler()}. */
  protected final EventHandlerBuilder<State, Event> newEventHandlerBuilder() {
    return new EventHandlerBuilder<>();
  }
}
