package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.StateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.Done;

/** Seats that are free again unless their reservation is confirmed within ten minutes. */
public class Seats extends StateMachine<Seats.State> {
  public record State(Map<String, Instant> takenAt) implements CborSerializable {}

  public record Reserve(String seat) implements Command<Boolean>, CborSerializable {}

  public record Confirm(String seat) implements Command<Boolean>, CborSerializable {}

  public record Expire(String seat) implements Command<Done>, CborSerializable {}

  @Override
  public State emptyState() {
    return new State(Map.of());
  }

  @Override
  public CommandHandler<State> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Reserve.class, this::reserve)
        .onCommand(Confirm.class, this::confirm)
        .onCommand(Expire.class, this::expire)
        .build();
  }

  private Effect<Boolean, State> reserve(CommandContext context, State state, Reserve reserve) {
    if (state.takenAt().containsKey(reserve.seat())) {
      return Effect().reply(false);
    }
    var takenAt = new TreeMap<>(state.takenAt());
    takenAt.put(reserve.seat(), context.timestamp());
    return Effect()
        .persist(new State(takenAt))
        .thenStartTimer(reserve.seat(), Duration.ofMinutes(10), new Expire(reserve.seat()))
        .thenReply(true);
  }

  private Effect<Boolean, State> confirm(State state, Confirm confirm) {
    var isReserved = state.takenAt().containsKey(confirm.seat());
    return Effect().none().thenCancelTimer(confirm.seat()).thenReply(isReserved);
  }

  private Effect<Done, State> expire(State state, Expire expire) {
    var takenAt = new TreeMap<>(state.takenAt());
    takenAt.remove(expire.seat());
    return Effect().persist(new State(takenAt)).thenReply(Done.done());
  }
}
