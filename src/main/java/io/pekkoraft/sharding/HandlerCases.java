package io.pekkoraft.sharding;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * An ordered list of handlers, shared by the builders of command handlers and event handlers. Each
 * handler has one condition on the state and one on the message (a command or an event). The first
 * handler whose conditions both hold is used.
 */
final class HandlerCases<State, Message, Result> {
  /** The condition on the state for handlers that {@link #add} appends. */
  private final Predicate<State> stateCondition;

  private final List<Case<State, Message, Result>> cases = new ArrayList<>();

  private record Case<State, Message, Result>(
      Predicate<State> stateCondition,
      Predicate<? super Message> messageCondition,
      BiFunction<State, Message, Result> handler) {}

  HandlerCases(Predicate<State> stateCondition) {
    this.stateCondition = stateCondition;
  }

  <S extends State> HandlerCases(Class<S> type, Predicate<S> condition) {
    this(state -> type.isInstance(state) && condition.test(type.cast(state)));
  }

  @SuppressWarnings("unchecked") // The conditions check the types of a handler's arguments.
  void add(
      Predicate<? super Message> messageCondition,
      BiFunction<? extends State, ? extends Message, Result> handler) {
    cases.add(
        new Case<>(stateCondition, messageCondition, (BiFunction<State, Message, Result>) handler));
  }

  HandlerCases<State, Message, Result> orElse(HandlerCases<State, Message, Result> other) {
    var both = new HandlerCases<State, Message, Result>(other.stateCondition);
    both.cases.addAll(cases);
    both.cases.addAll(other.cases);
    return both;
  }

  BiFunction<State, Message, Result> build() {
    // Each entity has its own cases. A list would add a cache miss to each message.
    @SuppressWarnings("unchecked")
    Case<State, Message, Result>[] fixedCases = cases.toArray(Case[]::new);
    return (state, message) -> {
      for (var each : fixedCases) {
        if (each.stateCondition().test(state) && each.messageCondition().test(message)) {
          return each.handler().apply(state, message);
        }
      }
      throw new IllegalArgumentException(
          "No handler for "
              + message.getClass().getName()
              + " in state "
              + state.getClass().getName()
              + ". Add one to the command handler or event handler of the entity.");
    };
  }
}
