package io.pekkoraft.sharding;

import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Collects the command handlers for the states that were selected with a method of {@link
 * CommandHandlerWithReplyBuilder}, such as {@code forStateType}.
 *
 * @param <S> the type of these states
 */
public final class CommandHandlerWithReplyBuilderByState<Command, Event, S extends State, State> {
  final HandlerCases<State, Command, ReplyEffect<Event, State>> cases;

  CommandHandlerWithReplyBuilderByState(
      HandlerCases<State, Command, ReplyEffect<Event, State>> cases) {
    this.cases = cases;
  }

  /** Handles commands that meet a condition. */
  public CommandHandlerWithReplyBuilderByState<Command, Event, S, State> onCommand(
      Predicate<Command> condition, BiFunction<S, Command, ReplyEffect<Event, State>> handler) {
    cases.add(Object.class, condition, handler);
    return this;
  }

  /** Handles commands that meet a condition, without using the state. */
  public CommandHandlerWithReplyBuilderByState<Command, Event, S, State> onCommand(
      Predicate<Command> condition, Function<Command, ReplyEffect<Event, State>> handler) {
    return onCommand(condition, (state, command) -> handler.apply(command));
  }

  /** Handles commands of a type and its subtypes. */
  public <C extends Command>
      CommandHandlerWithReplyBuilderByState<Command, Event, S, State> onCommand(
          Class<C> type, BiFunction<S, C, ReplyEffect<Event, State>> handler) {
    cases.add(type, handler);
    return this;
  }

  /** Handles commands of a type and its subtypes, without using the state. */
  public <C extends Command>
      CommandHandlerWithReplyBuilderByState<Command, Event, S, State> onCommand(
          Class<C> type, Function<C, ReplyEffect<Event, State>> handler) {
    return onCommand(type, (state, command) -> handler.apply(command));
  }

  /** Handles commands of a type and its subtypes, without using the state or the command. */
  public <C extends Command>
      CommandHandlerWithReplyBuilderByState<Command, Event, S, State> onCommand(
          Class<C> type, Supplier<ReplyEffect<Event, State>> handler) {
    return onCommand(type, (state, command) -> handler.get());
  }

  /** Handles all other commands, and builds the handler. */
  public CommandHandlerWithReply<Command, Event, State> onAnyCommand(
      BiFunction<S, Command, ReplyEffect<Event, State>> handler) {
    return onCommand(command -> true, handler).build();
  }

  /** Handles all other commands without using the state, and builds the handler. */
  public CommandHandlerWithReply<Command, Event, State> onAnyCommand(
      Function<Command, ReplyEffect<Event, State>> handler) {
    return onAnyCommand((state, command) -> handler.apply(command));
  }

  /** Handles all other commands without using the state or the command, and builds the handler. */
  public CommandHandlerWithReply<Command, Event, State> onAnyCommand(
      Supplier<ReplyEffect<Event, State>> handler) {
    return onAnyCommand((state, command) -> handler.get());
  }

  /** A new builder with the handlers of this one, followed by those of {@code other}. */
  public <S2 extends State> CommandHandlerWithReplyBuilderByState<Command, Event, S2, State> orElse(
      CommandHandlerWithReplyBuilderByState<Command, Event, S2, State> other) {
    return new CommandHandlerWithReplyBuilderByState<>(cases.orElse(other.cases));
  }

  /**
   * Builds a handler from the handlers of this builder alone.
   *
   * @return a handler that throws an {@link IllegalArgumentException} if no added handler matches
   *     the state and the command
   */
  public CommandHandlerWithReply<Command, Event, State> build() {
    return cases.build()::apply;
  }
}
