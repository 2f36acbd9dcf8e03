package io.pekkoraft.internal.cluster.placement.driver;

import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.cluster.placement.plan.PlacementSerializable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.raft.rules.apply.NonBlockingStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.pekko.serialization.Serialization;

/**
 * The state machine of the placement group, the Raft group that stores the {@link PlacementTable}.
 * That table is its only state, and assigns the replicas of Raft groups to data directories (the
 * storage of one node each). A command replaces the whole table with a compare-and-set on the
 * table's version. {@link PlacementGroup} is the client for this state machine.
 */
public final class PlacementStateMachine extends StateMachine<PlacementStateMachine.State>
    implements NonBlockingStateMachine {
  /**
   * The replicated state of the placement group.
   *
   * @param table the placement table, or empty until the first table has been stored
   */
  public record State(Optional<PlacementTable> table) implements PlacementSerializable {}

  /**
   * The command that stores {@code table} if it has the id of the stored table and the next
   * version. The first table must have version 1. The reply is the table that is stored afterwards,
   * or {@code table} if the group still has no table.
   */
  public record Replace(PlacementTable table)
      implements Command<PlacementTable>, PlacementSerializable {}

  public record Read() implements Query<State>, PlacementSerializable {}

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
                      .map(table ->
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

  /**
   * Returns a snapshot format whose digest is computed from the serialized state. A placement table
   * contains only ordered collections, so equal tables have equal bytes, and the peers can compare
   * their digests.
   */
  @Override
  public SnapshotFormat<State> snapshotFormat(Serialization serialization) {
    var serialized = SnapshotFormat.<State>serialized(serialization);
    return new SnapshotFormat<>() {
      @Override
      public void write(State state, OutputStream out) throws IOException {
        serialized.write(state, out);
      }

      @Override
      public State read(InputStream in) throws IOException {
        return serialized.read(in);
      }

      @Override
      public OptionalLong digest(State state, long maxSize) throws IOException {
        return digestOfBytes(state, maxSize);
      }
    };
  }
}
