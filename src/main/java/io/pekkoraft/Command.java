package io.pekkoraft;

/**
 * A request that may change the state of a {@link StateMachine}. A command is appended to the Raft
 * log, and every peer (member of the Raft group) applies it.
 *
 * <pre>{@code
 * record Add(long amount) implements Command<Long>, CborSerializable {}
 * }</pre>
 *
 * The command must implement {@link CborSerializable} or have another serializer binding. If a
 * class cannot implement {@code Command}, for example because it is generated, wrap it in a record
 * that does.
 *
 * <p>A result without a serializer binding is serialized as the type that the command declares for
 * {@code Result}. That type must be specific enough to read the result back: for example the
 * result's own class, a sealed interface, or a collection such as {@code List<Job>}, but not {@code
 * Object}.
 *
 * @param <Result> the type of the result
 */
public interface Command<Result> {
  /**
   * Returns true if only a timer may send this command, as for the expiry of a reservation. If a
   * client proposes it, the leader rejects it with {@link
   * RaftException.CommandRefused.Reason#TIMER_COMMAND}. Return a constant.
   */
  default boolean onlyForTimers() {
    return false;
  }
}
