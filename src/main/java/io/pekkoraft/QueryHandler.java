package io.pekkoraft;

/**
 * Answers the queries of a {@link StateMachine} from its current state. Use {@link
 * QueryHandlerBuilder} to combine one handler for each type of query.
 *
 * @param <State> the type of the replicated state
 */
@FunctionalInterface
public interface QueryHandler<State> {
  /**
   * Answers one query. If this method throws an exception, the sender of the query receives {@link
   * RaftException.CommandFailed}.
   *
   * @return a result of the type that the query declares; must not be null
   */
  Object answer(State state, Query<?> query);
}
