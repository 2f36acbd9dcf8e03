package io.pekkoraft;

/**
 * A request that is answered from the state of a {@link StateMachine} and can't change it. A query
 * is answered by a single peer and is not written to the log.
 *
 * <pre>{@code
 * record Get() implements Query<Long>, CborSerializable {}
 * }</pre>
 *
 * <p>The query must implement {@link CborSerializable} or have another serializer binding. Its
 * result needs neither, if {@code Result} is its exact type, such as {@code List<Job>} or a sealed
 * interface. Both are serialized even if the peer runs in the same JVM, so a mistake shows in the
 * first test.
 *
 * @param <Result> the type of the result
 */
public interface Query<Result> {}
