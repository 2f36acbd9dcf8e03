package io.pekkoraft.bench.peers;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.bench.load.Order;
import java.time.Duration;
import java.util.List;

/** Counts the commands, and replies to each with the count. */
@SuppressWarnings("ArrayRecordComponent") // Nothing changes or compares the arrays.
public class CommandCounter extends StateMachine<Long> {
  public record Add(byte[] content) implements Command<Long>, CborSerializable {}

  record Place(Order order) implements Command<Long>, CborSerializable {}

  /** Publishes the count under the key. */
  record Publish(String key, byte[] content) implements Command<Long>, CborSerializable {}

  record StartTimers(List<String> names) implements Command<Long>, CborSerializable {}

  record GetCount() implements Query<Long>, CborSerializable {}

  @Override
  public Long emptyState() {
    return 0L;
  }

  @Override
  public CommandHandler<Long> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Add.class, (count, _) -> Effect().persist(count + 1).thenReply(count + 1))
        .onCommand(Place.class, (count, _) -> Effect().persist(count + 1).thenReply(count + 1))
        .onCommand(Publish.class, this::publish)
        .onCommand(StartTimers.class, this::startTimers)
        .build();
  }

  private Effect<Long, Long> publish(Long count, Publish publish) {
    return Effect().persist(count + 1).thenPublish(publish.key(), count + 1).thenReply(count + 1);
  }

  private Effect<Long, Long> startTimers(Long count, StartTimers start) {
    var effect = Effect().persist(count + 1);
    for (var name : start.names()) {
      effect = effect.thenStartTimer(name, Duration.ofDays(1), new Add(new byte[0]));
    }
    return effect.thenReply(count + 1);
  }

  @Override
  public QueryHandler<Long> queryHandler() {
    return newQueryHandlerBuilder().onQuery(GetCount.class, (count, _) -> count).build();
  }
}
