package io.pekkoraft;

/**
 * Applies the commands of a {@link StateMachine}: given the current state and a command, the
 * handler returns an {@link Effect} with the result and any changes. The handler must be
 * deterministic, because every member of the Raft group runs it and must arrive at the same state.
 * Use {@link CommandHandlerBuilder} to combine one handler for each type of command.
 *
 * @param <State> the type of the replicated state
 */
@FunctionalInterface
public interface CommandHandler<State> {
  /**
   * Handles one committed command. If this method throws an exception, the state does not change,
   * and the sender of the command receives {@link RaftException.CommandFailed}. I/O errors,
   * interrupts and errors of the JVM are treated differently; see {@link StateMachine}.
   *
   * @return an effect whose result has the type that the command declares
   */
  Effect<?, State> handle(CommandContext context, State state, Command<?> command);
}
