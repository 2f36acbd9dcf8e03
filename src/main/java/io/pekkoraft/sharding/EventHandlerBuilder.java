package io.pekkoraft.sharding;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Builds an entity's event handler from individual handlers, each for certain states and events,
 * like the class of the same name in Pekko Persistence. If several handlers match, the first that
 * was added is used.
 */
public final class EventHandlerBuilder<State, Event> {
  private final List<EventHandlerBuilderByState<?, State, Event>> builders = new ArrayList<>();

  EventHandlerBuilder() {}

  /** Adds handlers for states that meet a condition. */
  public EventHandlerBuilderByState<State, State, Event> forState(Predicate<State> condition) {
    return add(new EventHandlerBuilderByState<>(new HandlerCases<>(condition)));
  }

  /** Adds handlers for states of a type that meet a condition. */
  public <S extends State> EventHandlerBuilderByState<S, State, Event> forState(
      Class<S> type, Predicate<S> condition) {
    return add(new EventHandlerBuilderByState<>(new HandlerCases<>(type, condition)));
  }

  /** Adds handlers for states of a type. */
  public <S extends State> EventHandlerBuilderByState<S, State, Event> forStateType(Class<S> type) {
    return forState(type, state -> true);
  }

  /** Adds handlers for all states. */
  public EventHandlerBuilderByState<State, State, Event> forAnyState() {
    return forState(state -> true);
  }

  private <S extends State> EventHandlerBuilderByState<S, State, Event> add(
      EventHandlerBuilderByState<S, State, Event> builder) {
    builders.add(builder);
    return builder;
  }

  /**
   * Builds an event handler from all added handlers.
   *
   * @return a handler that throws an {@link IllegalArgumentException} if no added handler matches
   *     the state and the event
   */
  public EventHandler<State, Event> build() {
    return builders.stream()
            .map(builder -> builder.cases)
            .reduce(new HandlerCases<>(state -> true), HandlerCases::orElse)
            .build()
        ::apply;
  }
}
