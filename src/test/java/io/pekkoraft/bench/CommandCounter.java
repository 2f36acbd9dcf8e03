package io.pekkoraft.bench;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;

/** Counts the commands, and answers each command and query with the count so far. */
final class CommandCounter extends StateMachine<Long> {
  @Override
  public Long emptyState() {
    return 0L;
  }

  @Override
  public CommandHandler<Long> commandHandler() {
    return (context, count, command) -> Effect().persist(count + 1).thenReply(count + 1);
  }

  @Override
  public QueryHandler<Long> queryHandler() {
    return (count, query) -> count;
  }
}
