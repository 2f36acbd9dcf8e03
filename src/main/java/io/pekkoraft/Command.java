package io.pekkoraft;

/**
 * A request that may change the state of a {@link StateMachine}. A command is appended to the Raft
 * log, and every peer (member of the Raft group) applies it.
 *
 * <pre>{@code
 * record Add(long amount) implements Command<Long>, CborSerializable {}
 * }</pre>
 *
 * <p>The command must implement {@link CborSerializable} or have another serializer binding. The
 * result needs neither the marker interface nor a binding if {@code Result} is its exact type, such
 * as {@code List<Job>} or a sealed interface. If a class cannot implement {@code Command}, for
 * example because it is generated, wrap it in a record that does.
 *
 * @param <Result> the type of the result
 */
public interface Command<Result> {}
