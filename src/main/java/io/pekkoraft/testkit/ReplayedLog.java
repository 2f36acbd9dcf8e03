package io.pekkoraft.testkit;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * A reference copy of a simulated group's state machine, against which the results that clients
 * have received are checked (see {@link LogOrderCheck} and {@link MonotonicReads}).
 *
 * <p>When a command succeeds on the first peer that applies it, this class applies the command to
 * its own instance of the state machine, with the context that the command had in the log. It keeps
 * the result of each such command and the state at every log index.
 *
 * <p>A test may deploy several <em>releases</em> (implementations) of the state machine, to
 * simulate an upgrade. A state machine <em>version</em> selects the rules by which commands are
 * applied, and changes at the same log index on all peers. Each release implements a range of
 * versions. This class applies a command with the release whose range starts closest to, but not
 * above, the version in the command's context.
 */
final class ReplayedLog {
  private final TreeMap<Long, Object> states = new TreeMap<>();
  private final List<Step> steps = new ArrayList<>();

  /**
   * The command handlers of the releases, keyed by the oldest state machine version that a release
   * implements. Of several releases with the same oldest version, only one handler is kept.
   */
  private final TreeMap<Integer, CommandHandler<Object>> handlers = new TreeMap<>();

  private QueryHandler<Object> queryHandler;
  private int version;

  /**
   * A command that took effect, together with its result.
   *
   * @param after the number of the last call or return that the clients' {@code History} had
   *     recorded before any peer applied the command. The history numbers its calls and returns
   *     consecutively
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

  /**
   * Registers a release of the state machine that a test has deployed. A release whose range of
   * versions ends higher than all registered ranges answers all queries from now on, and its
   * command handler replaces that of any release whose range starts at the same version. The
   * command handler of any other release is added only if no registered range starts at the same
   * version.
   */
  void deployed(StateMachine<?> machine) {
    if (machine.version() > version) {
      use(machine);
    } else {
      handlers.putIfAbsent(machine.oldestVersion(), handlerOf(machine));
    }
  }

  @SuppressWarnings("unchecked") // All releases use the same state class.
  private void use(StateMachine<?> machine) {
    handlers.put(machine.oldestVersion(), handlerOf(machine));
    queryHandler = (QueryHandler<Object>) machine.queryHandler();
    version = machine.version();
  }

  @SuppressWarnings("unchecked") // All releases use the same state class.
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
      // Ignore the failure. The command succeeded on a peer, so the handler is not deterministic.
      // StateOracle checks for that separately, by comparing the states of the peers.
    } catch (StackOverflowError e) {
      // Retry, because some tests use handlers that throw this error at random, to simulate a
      // failure of a single JVM. A peer has already applied the command, so a retry can succeed.
      apply(applied, after);
    }
  }

  /** Returns the commands that took effect, in log order. */
  List<Step> steps() {
    return steps;
  }

  /**
   * Returns the lowest log index, at or after {@code from}, at which the state answers {@code
   * query} with {@code result}. Returns empty if there is no such index.
   */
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
      return ContentEquality.areEqual(result, queryHandler.answer(state, query));
    } catch (Exception | AssertionError e) {
      // The query fails in this state, so the result must have come from another state.
      return false;
    }
  }
}
