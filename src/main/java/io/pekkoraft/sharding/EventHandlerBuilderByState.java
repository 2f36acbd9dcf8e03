package io.pekkoraft.sharding;

import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Collects the event handlers for the states that were selected with a method of {@link
 * EventHandlerBuilder}, such as {@code forStateType}.
 *
 * @param <S> the type of these states
 */
public final class EventHandlerBuilderByState<S extends State, State, Event> {
  final HandlerCases<State, Event, State> cases;

  EventHandlerBuilderByState(HandlerCases<State, Event, State> cases) {
    this.cases = cases;
  }

  /** Handles events of a type and its subtypes. */
  public <E extends Event> EventHandlerBuilderByState<S, State, Event> onEvent(
      Class<E> type, BiFunction<S, E, State> handler) {
    cases.add(type, handler);
    return this;
  }

  /** Handles events of a type and its subtypes, without using the state. */
  public <E extends Event> EventHandlerBuilderByState<S, State, Event> onEvent(
      Class<E> type, Function<E, State> handler) {
    return onEvent(type, (state, event) -> handler.apply(event));
  }

  /** Handles events of a type and its subtypes, without using the state or the event. */
  public <E extends Event> EventHandlerBuilderByState<S, State, Event> onEvent(
      Class<E> type, Supplier<State> handler) {
    return onEvent(type, (state, event) -> handler.get());
  }

  /** Handles all other events, and builds the handler. */
  public EventHandler<State, Event> onAnyEvent(BiFunction<State, Event, State> handler) {
    cases.add(Object.class, handler);
    return build();
  }

  /** Handles all other events without using the state, and builds the handler. */
  public EventHandler<State, Event> onAnyEvent(Function<Event, State> handler) {
    return onAnyEvent((state, event) -> handler.apply(event));
  }

  /** A new builder with the handlers of this one, followed by those of {@code other}. */
  public <S2 extends State> EventHandlerBuilderByState<S2, State, Event> orElse(
      EventHandlerBuilderByState<S2, State, Event> other) {
    return new EventHandlerBuilderByState<>(cases.orElse(other.cases));
  }

  /**
   * Builds a handler from the handlers of this builder alone.
   *
   * @return a handler that throws an {@link IllegalArgumentException} if no added handler matches
   *     the state and the event
   */
  public EventHandler<State, Event> build() {
    return cases.build()::apply;
  }
}
