package io.pekkoraft.testkit;

import io.pekkoraft.Query;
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
 * Checks that a history is linearizable in the order of the log.
 *
 * <p>A search among all orders can't call a handler that uses its index, its timestamp or timers,
 * because the clients see none of them. But the simulator knows which commands were applied, with
 * which context, and when. So it only has to verify that order:
 *
 * <ol>
 *   <li>Each acknowledged command took effect between its call and its return, with its result.
 *   <li>Each other command that took effect comes from a timer, or from an earlier call whose
 *       outcome is unknown.
 *   <li>Each read gives the result of a state that existed at its return, and is at least as new as
 *       the states of all operations that had returned before its call.
 * </ol>
 */
final class LogOrderCheck {
  private static final int MAX_LISTED_COMMANDS = 10;

  private final ReplayedLog log;
  private final Function<Object, ?> keyOf;

  /** The steps of clients' commands that no operation explains yet, in the order of the log. */
  private final Map<Object, List<Step>> unexplained = new LinkedHashMap<>();

  private final Map<Operation, Long> indexes = new HashMap<>();

  /**
   * @param keyOf selects the commands that a report lists
   */
  LogOrderCheck(ReplayedLog log, Function<Object, ?> keyOf) {
    this.log = log;
    this.keyOf = keyOf;
    for (var step : log.steps()) {
      if (step.applied().timer().isEmpty()) {
        unexplained.computeIfAbsent(step.applied().command(), first -> new ArrayList<>()).add(step);
      }
    }
  }

  /**
   * @throws AssertionError if the history is not linearizable
   */
  void requireLinearizable(History history) {
    var all = history.operations();
    // Equal commands compete for the same steps, so the one that returned first chooses first.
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
    var candidates = unexplained.getOrDefault(command.request(), new ArrayList<>());
    for (var step : candidates) {
      if (command.called() <= step.after()
          && step.after() < command.returned()
          && command.result().map(step.result()::equals).orElse(true)) {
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

  /** Gives each read the oldest state that explains it, which leaves most room for later reads. */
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
              + ", but none of them gives this result",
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
            .filter(
                step ->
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
