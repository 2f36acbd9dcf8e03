package io.pekkoraft.sharding;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * The handlers of a builder for states that meet a condition. The first handler that matches the
 * state and the message is used.
 */
final class HandlerCases<State, Message, Result> {
  private final Predicate<State> state;
  private final List<Case<State, Message, Result>> cases = new ArrayList<>();

  private record Case<State, Message, Result>(
      Predicate<State> state,
      Predicate<? super Message> message,
      BiFunction<State, Message, Result> handler) {}

  HandlerCases(Predicate<State> state) {
    this.state = state;
  }

  <S extends State> HandlerCases(Class<S> type, Predicate<S> condition) {
    this(state -> type.isInstance(state) && condition.test(type.cast(state)));
  }

  @SuppressWarnings("unchecked") // The conditions check the types of a handler's arguments.
  void add(
      Predicate<? super Message> message,
      BiFunction<? extends State, ? extends Message, Result> handler) {
    cases.add(new Case<>(state, message, (BiFunction<State, Message, Result>) handler));
  }

  HandlerCases<State, Message, Result> orElse(HandlerCases<State, Message, Result> other) {
    var both = new HandlerCases<State, Message, Result>(other.state);
    both.cases.addAll(cases);
    both.cases.addAll(other.cases);
    return both;
  }

  BiFunction<State, Message, Result> build() {
    var built = List.copyOf(cases);
    return (state, message) -> {
      for (var each : built) {
        if (each.state().test(state) && each.message().test(message)) {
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
