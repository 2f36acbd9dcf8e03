package io.pekkoraft.internal.sharding;

import io.pekkoraft.internal.util.ApplicationCode;
import io.pekkoraft.sharding.CommandHandlerWithReply;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityContext;
import io.pekkoraft.sharding.EventHandler;
import io.pekkoraft.sharding.RaftEntity;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/** The empty state and the handlers of one entity. */
public record EntityHandlers<Command, Event, State>(
    State emptyState,
    CommandHandlerWithReply<Command, Event, State> commandHandler,
    EventHandler<State, Event> eventHandler) {
  /** Returns a function that creates the handlers for an entity id of the given entity type. */
  public static <Command> Function<String, EntityHandlers<Command, ?, ?>> of(
      Entity<Command> entity) {
    return id -> of(entity.create().apply(new EntityContext<>(entity.typeKey(), id)));
  }

  static <Command, Event, State> EntityHandlers<Command, Event, State> of(
      RaftEntity<Command, Event, State> entity) {
    return new EntityHandlers<>(
        requireNonNullResult(entity.emptyState(), entity, "emptyState"),
        requireNonNullResult(entity.commandHandler(), entity, "commandHandler"),
        requireNonNullResult(entity.eventHandler(), entity, "eventHandler"));
  }

  private static <T> T requireNonNullResult(T value, RaftEntity<?, ?, ?> entity, String method) {
    return Objects.requireNonNull(
        value, () -> entity.getClass().getName() + "." + method + "() must not return null.");
  }

  /** Applies events to a state. */
  State apply(State state, List<? extends Event> newEvents) {
    var next = state;
    for (var event : newEvents) {
      next =
          Objects.requireNonNull(
              eventHandler.apply(next, event),
              () ->
                  "The event handler returned null for "
                      + event.getClass().getName()
                      + ". It must return the state after the event.");
    }
    return next;
  }

  /**
   * Deserializes a state and applies the events after it.
   *
   * @param serializedState an empty array stands for {@code emptyState}
   * @throws ApplicationCode.ApplicationFailure when the state or an event can't be read, or an
   *     event can't be applied
   */
  State load(byte[] serializedState, List<byte[]> serializedEvents, PayloadCodec payloadCodec) {
    @SuppressWarnings("unchecked") // The state belongs to this entity.
    var state =
        serializedState.length == 0 ? emptyState : (State) payloadCodec.decode(serializedState);
    var events = new ArrayList<Event>(serializedEvents.size());
    for (var event : serializedEvents) {
      @SuppressWarnings("unchecked") // An entity can handle every event that it persists.
      var decoded = (Event) payloadCodec.decode(event);
      events.add(decoded);
    }
    return ApplicationCode.call(() -> apply(state, events));
  }
}
