package io.pekkoraft.testkit;

import io.pekkoraft.Query;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import io.pekkoraft.testkit.ReplayedLog.Step;
import io.pekkoraft.testkit.linearizability.History;
import io.pekkoraft.testkit.linearizability.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Checks that the history of the clients' requests in a simulated run is linearizable, using the
 * order of the log as the linearization. It implements {@link Simulation#linearizable()}.
 *
 * <p>A general linearizability checker searches among all possible orders, and executes the
 * commands in each. Such a checker cannot execute a command whose handler uses the log index, the
 * timestamp or timers (commands that the state machine schedules for later), because the clients'
 * history does not contain these inputs. The simulator, however, records which commands were
 * applied, with which context, and when (see {@link ReplayedLog}). This class therefore only has to
 * verify the order of the log:
 *
 * <ol>
 *   <li>Each acknowledged command took effect between its call and its return, with the result that
 *       the client received.
 *   <li>Any other command that took effect was fired by a timer, or comes from an earlier call
 *       whose outcome is unknown.
 *   <li>Each read returned the result of a state that had been reached by the time the read
 *       returned, and that is at least as new as the states of all operations that had returned
 *       before the read was called.
 * </ol>
 *
 * An <em>operation</em> is one request in the clients' history. A <em>step</em> is one command that
 * took effect in the log.
 */
final class LogOrderCheck {
  private static final int MAX_LISTED_COMMANDS = 10;

  private final ReplayedLog log;
  private final Function<Object, ?> keyOf;

  /**
   * For each client command, the steps that have not yet been matched to an operation of the
   * history, in log order.
   */
  private final Map<ContentEquality.Key, List<Step>> unexplained = new LinkedHashMap<>();

  private final Map<Operation, Long> indexes = new HashMap<>();

  /**
   * Creates a check against the commands in {@code log}.
   *
   * @param keyOf maps a command or query to a key of the test's choice, such as the id of the item
   *     that it accesses. The key is used only to filter the failure report. That report omits a
   *     client's command if its key differs from the key of the offending request
   */
  LogOrderCheck(ReplayedLog log, Function<Object, ?> keyOf) {
    this.log = log;
    this.keyOf = keyOf;
    for (var step : log.steps()) {
      if (step.applied().timer().isEmpty()) {
        unexplained
            .computeIfAbsent(
                new ContentEquality.Key(step.applied().command()), first -> new ArrayList<>())
            .add(step);
      }
    }
  }

  /**
   * Checks the history against the order of the log.
   *
   * @throws AssertionError if the history is not linearizable
   */
  void requireLinearizable(History history) {
    var all = history.operations();
    // Match the operations in the order in which they returned. Several operations may have
    // proposed equal commands, and each step can match only one of them. An operation can match
    // only a step from before its return. The operation that returned first therefore chooses
    // first. Otherwise it could lose its only match to an operation that could also have used a
    // later step.
    var byReturn = all.stream().sorted(Comparator.comparingLong(Operation::returned)).toList();
    byReturn.stream().filter(operation -> !operation.isRead()).forEach(this::placeCommand);
    for (var steps : unexplained.values()) {
      if (!steps.isEmpty()) {
        var step = steps.get(0);
        throw failure(
            step + " took effect more often than it was proposed",
            step.applied().command(),
            step.after() + 1);
      }
    }
    placeReads(byReturn);
  }

  private void placeCommand(Operation command) {
    var candidates =
        unexplained.getOrDefault(new ContentEquality.Key(command.request()), new ArrayList<>());
    for (var step : candidates) {
      if (command.called() <= step.after()
          && step.after() < command.returned()
          && command.result().map(it -> ContentEquality.areEqual(step.result(), it)).orElse(true)) {
        candidates.remove(step);
        indexes.put(command, step.index());
        return;
      }
    }
    if (!command.isUnknown()) {
      throw failure(
          command + " did not take effect with this result between its call and its return",
          command.request(),
          command.returned());
    }
  }

  /**
   * Matches each read to the oldest state that produces its result and satisfies rule 3 of the
   * class comment. Choosing the oldest state leaves the most states available for later reads.
   */
  private void placeReads(List<Operation> byReturn) {
    var seenAtReturn = new TreeMap<>(Map.of(0L, 0L));
    var lastIndexAfter = new TreeMap<>(Map.of(-1L, 0L));
    log.steps().forEach(step -> lastIndexAfter.put(step.after(), step.index()));
    for (var operation : byReturn) {
      if (operation.isUnknown()) {
        break;
      }
      var index =
          operation.isRead()
              ? placeRead(
                  operation,
                  seenAtReturn.lowerEntry(operation.called()).getValue(),
                  lastIndexAfter.lowerEntry(operation.returned()).getValue())
              : indexes.get(operation);
      seenAtReturn.put(operation.returned(), Math.max(index, seenAtReturn.lastEntry().getValue()));
    }
  }

  private long placeRead(Operation read, long from, long through) {
    var index =
        log.firstIndexWithResult(from, (Query<?>) read.request(), read.result().orElseThrow());
    if (index.isEmpty() || index.getAsLong() > through) {
      throw failure(
          read
              + " must show a state from index "
              + from
              + " to "
              + through
              + ", but no state in that range gives this result",
          read.request(),
          read.returned());
    }
    return index.getAsLong();
  }

  private AssertionError failure(String problem, Object request, long before) {
    var key = keyOf.apply(request);
    var steps =
        log.steps().stream()
            .filter(step -> step.after() < before)
            .filter(step ->
                step.applied().timer().isPresent()
                    || Objects.equals(keyOf.apply(step.applied().command()), key))
            .toList();
    return new AssertionError(
        steps.stream()
            .skip(Math.max(0, steps.size() - MAX_LISTED_COMMANDS))
            .map(step -> "\n  " + step)
            .collect(
                Collectors.joining(
                    "",
                    "Not linearizable: " + problem + ". The last commands until then were:",
                    "")));
  }
}
