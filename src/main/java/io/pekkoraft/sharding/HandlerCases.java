package io.pekkoraft.sharding;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An ordered list of handlers, shared by the builders of command handlers and event handlers. Each
 * handler has one condition on the state and one on the message (a command or an event). The first
 * handler whose conditions both hold is used.
 */
final class HandlerCases<State, Message, Result> {
  // The conditions on the state for the handlers that this instance adds.
  private final Class<?> stateType;
  private final Predicate<State> stateCondition;

  private final List<Case<State, Message, Result>> cases = new ArrayList<>();

  /**
   * A handler with its conditions. Each entity has its own cases, which are rarely in the CPU
   * cache. So a case has the types as fields and not within its predicates, and links to the next
   * case itself.
   *
   * @param next the case to try if this one does not apply
   */
  private record Case<State, Message, Result>(
      Class<?> stateType,
      Predicate<State> stateCondition,
      Class<?> messageType,
      Predicate<? super Message> messageCondition,
      BiFunction<State, Message, Result> handler,
      @Nullable Case<State, Message, Result> next)
      implements BiFunction<State, Message, Result> {
    private Case<State, Message, Result> before(@Nullable Case<State, Message, Result> other) {
      return new Case<>(stateType, stateCondition, messageType, messageCondition, handler, other);
    }

    @Override
    public Result apply(State state, Message message) {
      for (var each = this; each != null; each = each.next) {
        if (each.stateType.isInstance(state)
            && each.stateCondition.test(state)
            && each.messageType.isInstance(message)
            && each.messageCondition.test(message)) {
          return each.handler.apply(state, message);
        }
      }
      return noHandler(state, message);
    }
  }

  HandlerCases(Predicate<State> stateCondition) {
    this(Object.class, stateCondition);
  }

  @SuppressWarnings("unchecked") // The condition is only tested with states of the type.
  HandlerCases(Class<?> stateType, Predicate<? extends State> stateCondition) {
    this.stateType = stateType;
    this.stateCondition = (Predicate<State>) stateCondition;
  }

  void add(Class<?> messageType, BiFunction<? extends State, ? extends Message, Result> handler) {
    add(messageType, message -> true, handler);
  }

  @SuppressWarnings("unchecked") // A case checks the types of its handler's arguments.
  void add(
      Class<?> messageType,
      Predicate<? super Message> messageCondition,
      BiFunction<? extends State, ? extends Message, Result> handler) {
    var checked = (BiFunction<State, Message, Result>) handler;
    cases.add(new Case<>(stateType, stateCondition, messageType, messageCondition, checked, null));
  }

  HandlerCases<State, Message, Result> orElse(HandlerCases<State, Message, Result> other) {
    var both = new HandlerCases<State, Message, Result>(other.stateType, other.stateCondition);
    both.cases.addAll(cases);
    both.cases.addAll(other.cases);
    return both;
  }

  BiFunction<State, Message, Result> build() {
    Case<State, Message, Result> first = null;
    for (var i = cases.size() - 1; i >= 0; i--) {
      first = cases.get(i).before(first);
    }
    return first == null ? HandlerCases::noHandler : first;
  }

  private static <Result> Result noHandler(Object state, Object message) {
    throw new IllegalArgumentException(
        "No handler for "
            + message.getClass().getName()
            + " in state "
            + state.getClass().getName()
            + ". Add one to the command handler or event handler of the entity.");
  }
}
