package io.pekkoraft;

import io.pekkoraft.internal.core.common.util.HandlersByType;
import java.util.function.BiFunction;

/**
 * Builds a query handler from one handler for each type of query.
 *
 * <pre>{@code
 * newQueryHandlerBuilder().onQuery(Get.class, (sum, get) -> sum).build();
 * }</pre>
 */
public final class QueryHandlerBuilder<State> {
  private final HandlersByType<QueryHandler<State>> handlers = new HandlersByType<>("queries");

  QueryHandlerBuilder() {}

  /**
   * Adds a handler for queries of the given type and its subtypes. If several handlers match a
   * query, the handler for the exact class of the query takes precedence. Otherwise, the matching
   * handler that was added first is used.
   *
   * @throws IllegalArgumentException if the type already has a handler
   */
  public <Result, Q extends Query<Result>> QueryHandlerBuilder<State> onQuery(
      Class<Q> type, BiFunction<State, Q, Result> handler) {
    handlers.add(type, (state, query) -> handler.apply(state, type.cast(query)));
    return this;
  }

  /**
   * Builds the query handler from the handlers added so far.
   *
   * @return a handler that throws an {@link IllegalArgumentException} if no added handler supports
   *     the type of a query. The sender of that query then receives {@link
   *     RaftException.CommandFailed}
   */
  public QueryHandler<State> build() {
    var handlersCopy = handlers.copy();
    return (state, query) -> handlersCopy.of(query).answer(state, query);
  }
}
