package io.pekkoraft;

/**
 * Turns a state and a command into an {@link Effect}. The handler must be deterministic; see {@link
 * StateMachine}. {@link CommandHandlerBuilder} builds a command handler from one handler for each
 * type of command.
 *
 * @param <State> the type of the replicated state
 */
@FunctionalInterface
public interface CommandHandler<State> {
  /**
   * Handles one committed command. If this method throws an exception, the state does not change,
   * and the caller gets {@link RaftException.CommandFailed}.
   *
   * @return an effect whose result has the type that the command declares
   */
  Effect<?, State> handle(CommandContext context, State state, Command<?> command);
}
