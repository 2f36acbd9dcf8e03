package io.pekkoraft;

import io.pekkoraft.internal.core.common.util.HandlersByType;
import io.pekkoraft.internal.core.common.util.PartialHandler;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Builds a command handler from one handler for each type of command.
 *
 * <pre>{@code
 * newCommandHandlerBuilder()
 *     .onCommand(Add.class, (sum, add) -> {
 *       var next = sum + add.amount();
 *       return Effect().persist(next).thenReply(next);
 *     })
 *     .build();
 * }</pre>
 */
public final class CommandHandlerBuilder<State> {
  private final HandlersByType<CommandHandler<State>> handlers = new HandlersByType<>("commands");

  CommandHandlerBuilder() {}

  /**
   * A handler for one type of command that also receives the {@link CommandContext}, such as the
   * log index and the timestamp of the command.
   *
   * @param <C> the type of the command
   * @param <Result> the type of the command's result
   */
  @FunctionalInterface
  public interface WithContext<State, C, Result> {
    /**
     * Handles one committed command of type {@code C}. The rules of {@link CommandHandler#handle}
     * apply.
     */
    Effect<Result, State> handle(CommandContext context, State state, C command);
  }

  /**
   * Adds a handler for commands of the given type and its subtypes. If several handlers match a
   * command, the handler for the exact class of the command takes precedence. Otherwise, the
   * matching handler that was added first is used.
   *
   * @throws IllegalArgumentException if the type already has a handler
   */
  public <Result, C extends Command<Result>> CommandHandlerBuilder<State> onCommand(
      Class<C> type, BiFunction<State, C, Effect<Result, State>> handler) {
    return onCommand(type, (context, state, command) -> handler.apply(state, command));
  }

  /**
   * Adds a handler for commands of the given type and its subtypes. The handler also receives the
   * {@link CommandContext}, such as the log index and the timestamp of the command.
   *
   * @throws IllegalArgumentException if the type already has a handler
   */
  public <Result, C extends Command<Result>> CommandHandlerBuilder<State> onCommand(
      Class<C> type, WithContext<State, C, Result> handler) {
    handlers.add(
        type, (context, state, command) -> handler.handle(context, state, type.cast(command)));
    return this;
  }

  /**
   * Builds the command handler from the handlers added so far.
   *
   * @return a handler that throws an {@link IllegalArgumentException} if no added handler supports
   *     the type of a command. The sender of that command then receives {@link
   *     RaftException.CommandFailed}
   */
  public CommandHandler<State> build() {
    return new Built<>(handlers.copy());
  }

  private record Built<State>(HandlersByType<CommandHandler<State>> handlers)
      implements CommandHandler<State>, PartialHandler {
    @Override
    public Effect<?, State> handle(CommandContext context, State state, Command<?> command) {
      return handlers.of(command).handle(context, state, command);
    }

    @Override
    public boolean supports(Object command) {
      return handlers.supports(command);
    }

    @Override
    public Stream<Class<?>> knownClasses() {
      return handlers.knownClasses();
    }
  }
}
