package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.StateMachine;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Checks whether a {@link History} is linearizable, using the application's state machine as the
 * specification. The check searches for an order of the operations in which each operation takes
 * effect at some moment between its call and its return, and in which the state machine returns the
 * recorded results.
 *
 * <pre>{@code
 * var history = new History();
 * var call = history.called("client 1", new Add(1));
 * call.returned(1L);
 * Linearizability.of(new Counter()).requireLinearizable(history);
 * }</pre>
 *
 * The search algorithm is that of Wing and Gong (Testing and Verifying Concurrent Objects, 1993)
 * with the memoization of Lowe (Testing for Linearizability, 2017). The search is limited by a
 * number of steps rather than by time, so that the same history receives the same verdict on any
 * computer.
 *
 * <p>Results are compared by their content, and states and commands with {@code equals}. A history
 * does not contain log positions, so the search calls the command handler with index 0 and term 0
 * in its context. Use this class only for a state machine that does not depend on its context and
 * schedules no commands with timers. {@code Simulation.linearizable} has access to the log, and
 * does not have this restriction.
 *
 * <p>Instances are immutable: {@link #perKey} and {@link #maxSteps} return a modified copy.
 */
public final class Linearizability {
  private static final long DEFAULT_MAX_STEPS = 1_000_000;

  private final StateMachine<?> machine;
  private final Function<Object, ?> keyOf;
  private final long maxSteps;

  private Linearizability(StateMachine<?> machine, Function<Object, ?> keyOf, long maxSteps) {
    this.machine = machine;
    this.keyOf = keyOf;
    this.maxSteps = maxSteps;
  }

  /** Creates a check that uses the given state machine as the specification. */
  public static Linearizability of(StateMachine<?> machine) {
    return new Linearizability(machine, request -> "all", DEFAULT_MAX_STEPS);
  }

  /**
   * Returns a copy of this check that checks the operations of each key separately, which can take
   * far fewer steps. A history is linearizable if the history of each key is linearizable (Herlihy
   * and Wing 1990), provided that no operation reads or changes the data of another key.
   *
   * @param type the common supertype of all commands and queries
   * @param keyOf returns the key of a command or query
   */
  public <T> Linearizability perKey(Class<T> type, Function<T, ?> keyOf) {
    return new Linearizability(machine, request -> keyOf.apply(type.cast(request)), maxSteps);
  }

  /**
   * Returns a copy of this check with a different maximum number of search steps for each key. The
   * default is one million. If a search reaches the limit without a decision, its verdict is {@link
   * Verdict.Undecided}.
   */
  public Linearizability maxSteps(long steps) {
    return new Linearizability(machine, keyOf, steps);
  }

  /**
   * Checks a history, and throws an error unless the history is found to be linearizable.
   *
   * @throws AssertionError if the history is not linearizable, or if the search reaches its step
   *     limit without a decision
   */
  public void requireLinearizable(History history) {
    var verdict = check(history);
    if (!(verdict instanceof Verdict.Linearizable)) {
      throw new AssertionError(verdict.toString());
    }
  }

  /**
   * Checks a history and returns the verdict. The verdict is {@link Verdict.NotLinearizable} if the
   * search finds that the operations of any key are not linearizable. Otherwise it is {@link
   * Verdict.Undecided} if the search for any key has reached its step limit without a decision, and
   * {@link Verdict.Linearizable} if no search has.
   */
  public Verdict check(History history) {
    return check(new Model<>(machine), history);
  }

  private <S> Verdict check(Model<S> model, History history) {
    Verdict undecided = null;
    var steps = 0L;
    for (var part : byKey(history).entrySet()) {
      var search = new Search<>(model, part.getValue());
      search.run(maxSteps);
      steps += search.steps();
      if (search.found()) {
        continue;
      }
      var firstUnexplained = search.furthest().pending().first();
      var explanation = new Explanation<>(model, search.furthest()).textFor(part.getKey());
      if (search.exhausted()) {
        return new Verdict.NotLinearizable(part.getKey(), firstUnexplained, explanation, steps);
      }
      if (undecided == null) {
        undecided =
            new Verdict.Undecided(part.getKey(), firstUnexplained, explanation, search.steps());
      }
    }
    return undecided == null ? new Verdict.Linearizable(steps) : undecided;
  }

  private Map<Object, List<Operation>> byKey(History history) {
    var parts = new LinkedHashMap<Object, List<Operation>>();
    for (var operation : history.operations()) {
      parts
          .computeIfAbsent(keyOf.apply(operation.request()), k -> new ArrayList<>())
          .add(operation);
    }
    return parts;
  }
}
