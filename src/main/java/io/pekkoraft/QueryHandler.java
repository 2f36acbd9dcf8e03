package io.pekkoraft;

/**
 * Answers queries from the state. {@link QueryHandlerBuilder} builds a query handler from one
 * handler for each type of query.
 *
 * @param <State> the type of the replicated state
 */
@FunctionalInterface
public interface QueryHandler<State> {
  /**
   * Answers one query. If this method throws an exception, the caller gets {@link
   * RaftException.CommandFailed}.
   *
   * @return a result of the type that the query declares; not null
   */
  Object answer(State state, Query<?> query);
}
