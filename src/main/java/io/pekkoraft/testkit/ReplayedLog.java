package io.pekkoraft.testkit;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Applies the commands of a simulated group to a state machine of its own, each with the context
 * that it had in the log. So it knows the result of each command, and the state at every index.
 */
final class ReplayedLog {
  private final TreeMap<Long, Object> states = new TreeMap<>();
  private final List<Step> steps = new ArrayList<>();

  /** The command handler of each release, by the oldest version that the release implements. */
  private final TreeMap<Integer, CommandHandler<Object>> handlers = new TreeMap<>();

  private QueryHandler<Object> queryHandler;
  private int version;

  /**
   * A command that took effect.
   *
   * @param after the position of the last call or return in the history before its first
   *     application
   */
  record Step(AppliedCommand applied, Object result, long after) {
    long index() {
      return applied.context().index().value();
    }

    @Override
    public String toString() {
      return applied + " -> " + result;
    }
  }

  ReplayedLog(StateMachine<?> machine) {
    use(machine);
    states.put(0L, machine.emptyState());
  }

  /** Uses the newest release for all versions that it implements. */
  void deployed(StateMachine<?> machine) {
    if (machine.version() > version) {
      use(machine);
    } else {
      handlers.putIfAbsent(machine.oldestVersion(), handlerOf(machine));
    }
  }

  @SuppressWarnings("unchecked") // All releases have the same class of states.
  private void use(StateMachine<?> machine) {
    handlers.put(machine.oldestVersion(), handlerOf(machine));
    queryHandler = (QueryHandler<Object>) machine.queryHandler();
    version = machine.version();
  }

  @SuppressWarnings("unchecked") // All releases have the same class of states.
  private static CommandHandler<Object> handlerOf(StateMachine<?> machine) {
    return (CommandHandler<Object>) machine.commandHandler();
  }

  void apply(AppliedCommand applied, long after) {
    if (applied.effect().isEmpty()) {
      return;
    }
    var before = states.lastEntry().getValue();
    var handler = handlers.floorEntry(applied.context().version()).getValue();
    try {
      Effect<?, Object> effect = handler.handle(applied.context(), before, applied.command());
      var step = new Step(applied, effect.result(), after);
      states.put(step.index(), effect.newState().orElse(before));
      steps.add(step);
    } catch (Exception | AssertionError e) {
      // The handler is not deterministic, which StateOracle reports with more detail.
    } catch (StackOverflowError e) {
      // The handlers of some tests throw this error at random. A peer has already applied the
      // command, so a retry can succeed.
      apply(applied, after);
    }
  }

  /** The commands that took effect, in the order of the log. */
  List<Step> steps() {
    return steps;
  }

  /** The lowest index, at or after {@code from}, at whose state the query has this result. */
  OptionalLong firstIndexWithResult(long from, Query<?> query, Object result) {
    for (var state : states.tailMap(states.floorKey(from)).entrySet()) {
      if (answers(state.getValue(), query, result)) {
        return OptionalLong.of(Math.max(from, state.getKey()));
      }
    }
    return OptionalLong.empty();
  }

  private boolean answers(Object state, Query<?> query, Object result) {
    try {
      return result.equals(queryHandler.answer(state, query));
    } catch (Exception | AssertionError e) {
      return false; // The query fails in this state, so it was answered from another one.
    }
  }
}
