package io.pekkoraft;

/**
 * A command for a {@link StateMachine}: it is replicated, and it may change the state.
 *
 * <pre>{@code
 * record Add(long amount) implements Command<Long>, CborSerializable {}
 * }</pre>
 *
 * <p>The command must implement {@link CborSerializable} or have another serializer binding. Its
 * result needs neither, if {@code Result} is its exact type, such as {@code List<Job>} or a sealed
 * interface. If a class can't implement this interface, for example because it is generated, wrap
 * it in a record that implements the interface.
 *
 * @param <Result> the type of the result
 */
public interface Command<Result> {}
