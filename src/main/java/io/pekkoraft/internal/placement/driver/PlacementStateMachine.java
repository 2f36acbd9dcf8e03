package io.pekkoraft.internal.placement.driver;

import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.placement.plan.JsonSerializable;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.util.Optional;

/** The state machine of the placement group, which stores the {@link PlacementTable}. */
public final class PlacementStateMachine extends StateMachine<PlacementStateMachine.State> {
  /**
   * @param table empty until the group has a table
   */
  public record State(Optional<PlacementTable> table) implements JsonSerializable {}

  /**
   * Stores {@code table} if it has the id of the stored table and the next version. The first table
   * must have version 1. The reply is the table that is stored afterwards, or {@code table} if
   * there is still none.
   */
  public record Replace(PlacementTable table)
      implements Command<PlacementTable>, JsonSerializable {}

  public record Read() implements Query<State>, JsonSerializable {}

  @Override
  public State emptyState() {
    return new State(Optional.empty());
  }

  @Override
  public CommandHandler<State> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(
            Replace.class,
            (state, replace) -> {
              var next = replace.table();
              var current = state.table();
              var isNext =
                  current
                      .map(
                          table ->
                              table.id().equals(next.id()) && table.version() + 1 == next.version())
                      .orElse(next.version() == 1);
              return isNext
                  ? Effect().persist(new State(Optional.of(next))).thenReply(next)
                  : Effect().reply(current.orElse(next));
            })
        .build();
  }

  @Override
  public QueryHandler<State> queryHandler() {
    return newQueryHandlerBuilder().onQuery(Read.class, (state, read) -> state).build();
  }
}
