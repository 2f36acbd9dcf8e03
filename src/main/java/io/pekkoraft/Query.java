package io.pekkoraft;

/**
 * A request that is answered from the state of a {@link StateMachine} and can't change it. A query
 * is answered by a single peer and is not written to the log.
 *
 * <pre>{@code
 * record Get() implements Query<Long>, CborSerializable {}
 * }</pre>
 *
 * <p>Pekko Serialization must support the query and its result if they are sent between nodes.
 *
 * @param <Result> the type of the result
 */
public interface Query<Result> {}
