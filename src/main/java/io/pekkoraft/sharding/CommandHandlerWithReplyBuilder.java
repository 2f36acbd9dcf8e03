package io.pekkoraft.sharding;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Builds an entity's command handler from individual handlers, each for certain states and
 * commands, like the class of the same name in Pekko Persistence. If several handlers match, the
 * first that was added is used.
 */
public final class CommandHandlerWithReplyBuilder<Command, Event, State> {
  private final List<CommandHandlerWithReplyBuilderByState<Command, Event, ?, State>> builders =
      new ArrayList<>();

  CommandHandlerWithReplyBuilder() {}

  /** Adds handlers for states that meet a condition. */
  public CommandHandlerWithReplyBuilderByState<Command, Event, State, State> forState(
      Predicate<State> condition) {
    return add(new CommandHandlerWithReplyBuilderByState<>(new HandlerCases<>(condition)));
  }

  /** Adds handlers for states of a type that meet a condition. */
  public <S extends State> CommandHandlerWithReplyBuilderByState<Command, Event, S, State> forState(
      Class<S> type, Predicate<S> condition) {
    return add(new CommandHandlerWithReplyBuilderByState<>(new HandlerCases<>(type, condition)));
  }

  /** Adds handlers for states of a type. */
  public <S extends State>
      CommandHandlerWithReplyBuilderByState<Command, Event, S, State> forStateType(Class<S> type) {
    return forState(type, state -> true);
  }

  /** Adds handlers for all states. */
  public CommandHandlerWithReplyBuilderByState<Command, Event, State, State> forAnyState() {
    return forState(state -> true);
  }

  private <S extends State> CommandHandlerWithReplyBuilderByState<Command, Event, S, State> add(
      CommandHandlerWithReplyBuilderByState<Command, Event, S, State> builder) {
    builders.add(builder);
    return builder;
  }

  /**
   * Builds a command handler from all added handlers.
   *
   * @return a handler that throws an {@link IllegalArgumentException} if no added handler matches
   *     the state and the command
   */
  public CommandHandlerWithReply<Command, Event, State> build() {
    return builders.stream()
            .map(builder -> builder.cases)
            .reduce(new HandlerCases<>(state -> true), HandlerCases::orElse)
            .build()
        ::apply;
  }
}
