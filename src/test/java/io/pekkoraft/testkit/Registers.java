package io.pekkoraft.testkit;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * A key-value state machine with string values, for tests of linearizability. Each command returns
 * the key's previous value, so a checker can derive the order of the writes.
 */
public final class Registers extends StateMachine<Registers.Contents> {
  /** A command or query that concerns one key. */
  public sealed interface OnKey extends CborSerializable {
    String key();
  }

  /** Sets the value, and returns the previous one. */
  public record Put(String key, String value) implements OnKey, Command<String> {}

  /**
   * Sets the value if the current value equals {@code expected}. Returns the previous value in
   * either case.
   */
  public record CompareAndSet(String key, String expected, String value)
      implements OnKey, Command<String> {}

  /** Returns the value, or the empty string if the key has no value. */
  public record Get(String key) implements OnKey, Query<String> {}

  /** The values of all keys that were ever written. */
  public record Contents(SortedMap<String, String> values) implements CborSerializable {}

  @Override
  public Contents emptyState() {
    return new Contents(new TreeMap<>());
  }

  @Override
  public CommandHandler<Contents> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(
            Put.class, (state, put) -> set(state, put, put.value(), currentValue(state, put)))
        .onCommand(
            CompareAndSet.class,
            (state, cas) ->
                currentValue(state, cas).equals(cas.expected())
                    ? set(state, cas, cas.value(), cas.expected())
                    : Effect().reply(currentValue(state, cas)))
        .build();
  }

  @Override
  public QueryHandler<Contents> queryHandler() {
    return newQueryHandlerBuilder().onQuery(Get.class, Registers::currentValue).build();
  }

  private static String currentValue(Contents state, OnKey request) {
    return state.values().getOrDefault(request.key(), "");
  }

  private Effect<String, Contents> set(
      Contents state, OnKey command, String value, String previous) {
    var changed = new TreeMap<>(state.values());
    changed.put(command.key(), value);
    return Effect().persist(new Contents(changed)).thenReply(previous);
  }

  /**
   * Random commands and queries on 12 keys. With fewer keys, the search of {@code Linearizability}
   * could exceed its limit of steps.
   */
  public static final class Workload implements Chaos.Workload {
    private static final int KEYS = 12;

    private final TreeMap<String, String> lastProposed = new TreeMap<>();
    private int sessionClients;
    private int groupClients;

    /** Sets the number of clients with sessions, and returns this workload. */
    public Workload withSessionClients(int count) {
      sessionClients = count;
      return this;
    }

    /**
     * Sets the number of client processes that use a {@code RaftGroup}, and returns this workload.
     */
    public Workload withGroupClients(int count) {
      groupClients = count;
      return this;
    }

    @Override
    public int groupClients() {
      return groupClients;
    }

    @Override
    public int sessionClients() {
      return sessionClients;
    }

    @Override
    public Command<?> command(int number, RandomGenerator random) {
      var key = key(random);
      var value = "v" + number;
      var previous = lastProposed.put(key, value);
      return random.nextInt(10) == 0
          ? new CompareAndSet(key, previous == null ? "" : previous, value)
          : new Put(key, value);
    }

    @Override
    public Optional<Query<?>> query(RandomGenerator random) {
      return random.nextInt(3) == 0 ? Optional.of(new Get(key(random))) : Optional.empty();
    }

    private static String key(RandomGenerator random) {
      return "k" + random.nextInt(KEYS);
    }
  }
}
