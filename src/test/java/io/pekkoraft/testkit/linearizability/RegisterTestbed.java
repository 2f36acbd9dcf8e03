package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * Generates random histories for the tests of the checker: simulated clients use integer registers,
 * and some replies are lost.
 */
final class RegisterTestbed {
  /** On average, {@code staleState} catches up with {@code state} once in this many operations. */
  private static final int OPERATIONS_PER_STALE_UPDATE = 4;

  /** On average, one unanswered request is applied or dropped in this many steps of the clients. */
  private static final int STEPS_PER_UNANSWERED_REQUEST = 8;

  private final Registers registers = new Registers();
  private final History history = new History();
  private final List<Client> clients = new ArrayList<>();
  private final List<OnKey> unanswered = new ArrayList<>();
  private final Random random;
  private final Load load;
  private PMap<String, Integer> state = registers.emptyState();
  private PMap<String, Integer> staleState = state;

  /**
   * The size and the faults of a history.
   *
   * @param values the number of different values that are written or added
   * @param lostFraction the fraction of operations with an unknown outcome
   * @param faultyFraction the fraction of faulty operations: a stale read, or a command that takes
   *     effect twice
   */
  record Load(
      int operations,
      int clients,
      int keys,
      int values,
      double lostFraction,
      double faultyFraction) {}

  sealed interface OnKey {
    String key();
  }

  /** Sets the value, and always returns 0. */
  record Put(String key, int value) implements OnKey, Command<Integer> {}

  /** Returns the value, or 0 if there is none. */
  record Get(String key) implements OnKey, Query<Integer> {}

  /** Adds to the value, and returns the sum. */
  record Add(String key, int amount) implements OnKey, Command<Integer> {}

  /** Returns 1 if the value was the expected one and has been replaced, otherwise 0. */
  record CompareAndSet(String key, int expected, int value) implements OnKey, Command<Integer> {}

  static final class Registers extends StateMachine<PMap<String, Integer>> {
    @Override
    public PMap<String, Integer> emptyState() {
      return HashTreePMap.empty();
    }

    @Override
    public CommandHandler<PMap<String, Integer>> commandHandler() {
      return (context, state, command) -> handle(state, (OnKey) command);
    }

    @Override
    public QueryHandler<PMap<String, Integer>> queryHandler() {
      return (state, query) -> handle(state, (OnKey) query).result();
    }

    Effect<Integer, PMap<String, Integer>> handle(PMap<String, Integer> state, OnKey request) {
      var value = state.getOrDefault(request.key(), 0);
      if (request instanceof Put put) {
        return Effect().persist(state.plus(put.key(), put.value())).thenReply(0);
      } else if (request instanceof Add add) {
        var sum = value + add.amount();
        return Effect().persist(state.plus(add.key(), sum)).thenReply(sum);
      } else if (request instanceof CompareAndSet cas) {
        return value == cas.expected()
            ? Effect().persist(state.plus(cas.key(), cas.value())).thenReply(1)
            : Effect().reply(0);
      }
      return Effect().reply(value);
    }
  }

  private static final class Client {
    private final String name;
    private History.Call call;
    private OnKey request;
    private Integer result;

    private Client(String name) {
      this.name = name;
    }
  }

  private RegisterTestbed(Load load, long seed) {
    this.load = load;
    this.random = new Random(seed);
    for (var i = 1; i <= load.clients(); i++) {
      clients.add(new Client("c" + i));
    }
  }

  /**
   * A random history, determined by the seed. It is linearizable if {@code faultyFraction} is 0.
   */
  static History history(Load load, long seed) {
    return new RegisterTestbed(load, seed).run();
  }

  private History run() {
    var called = 0;
    while (called < load.operations()) {
      var client = clients.get(random.nextInt(clients.size()));
      if (client.call == null) {
        client.request = randomRequest("k" + random.nextInt(load.keys()));
        client.call = history.called(client.name, client.request);
        called++;
      } else if (client.result == null && random.nextDouble() < load.lostFraction()) {
        unanswered.add(client.request);
        client.call.unknown();
        client.call = null;
      } else if (client.result == null) {
        client.result = takeEffect(client.request);
      } else {
        client.call.returned(client.result);
        client.call = null;
        client.result = null;
      }
      maybeApplyOrDropUnanswered();
    }
    return history;
  }

  private OnKey randomRequest(String key) {
    var value = 1 + random.nextInt(load.values());
    return switch (random.nextInt(6)) {
      case 0, 1 -> new Put(key, value);
      case 2 -> new Add(key, value);
      case 3 -> new CompareAndSet(key, 1 + random.nextInt(load.values()), value);
      default -> new Get(key);
    };
  }

  private int takeEffect(OnKey request) {
    if (random.nextDouble() < load.faultyFraction()) {
      if (request instanceof Get) {
        return registers.handle(staleState, request).result();
      }
      apply(request);
    }
    if (random.nextInt(OPERATIONS_PER_STALE_UPDATE) == 0) {
      staleState = state;
    }
    return apply(request);
  }

  private int apply(OnKey request) {
    var effect = registers.handle(state, request);
    state = effect.newState().orElse(state);
    return effect.result();
  }

  private void maybeApplyOrDropUnanswered() {
    if (!unanswered.isEmpty() && random.nextInt(STEPS_PER_UNANSWERED_REQUEST) == 0) {
      var request = unanswered.remove(random.nextInt(unanswered.size()));
      if (random.nextBoolean()) {
        apply(request);
      }
    }
  }
}
