package io.pekkoraft;

/**
 * A request that reads the state of a {@link StateMachine} and cannot change it. A query is
 * answered by a single peer (member of the Raft group) and is not written to the log.
 *
 * <pre>{@code
 * record Get() implements Query<Long>, CborSerializable {}
 * }</pre>
 *
 * The query must implement {@link CborSerializable} or have another serializer binding. The result
 * needs neither the marker interface nor a binding, because it can be serialized as the declared
 * type {@code Result}. That type must then be specific enough to read the value back: a record,
 * {@code List<Job>} or a sealed interface works, but {@code Object} does not. {@code RaftGroup} and
 * {@code RaftClient} serialize the query and its result (except a simple value such as a {@code
 * Long}) even if the peer runs in the same JVM, so that the first test reveals a serialization
 * mistake.
 *
 * @param <Result> the type of the result
 */
public interface Query<Result> {}
