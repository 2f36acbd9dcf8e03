package io.pekkoraft.bench.peers;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;

/** Counts the commands. */
public class CommandCounter extends StateMachine<Long> {
  record Add(byte[] content) implements Command<Long>, CborSerializable {}

  record GetCount() implements Query<Long>, CborSerializable {}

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
    return (count, get) -> count;
  }
}
