package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.internal.core.common.util.ContentEquality;
import java.util.StringJoiner;

/**
 * Creates the text that explains a failed or undecided linearizability check. The text starts from
 * the {@link Prefix} (partial linearization) that explains the longest part of the history (see
 * {@link Search#furthest}). It lists the last operations of that prefix, the resulting state, and
 * candidates for the next operation, together with how the state machine would respond to them.
 */
final class Explanation<S> {
  private static final int MAX_LISTED_OPERATIONS = 10;

  private final Model<S> model;
  private final Prefix<S> prefix;

  Explanation(Model<S> model, Prefix<S> prefix) {
    this.model = model;
    this.prefix = prefix;
  }

  String textFor(Object key) {
    var lines = new StringJoiner("\n  ");
    lines.add(
        "key " + key + ": " + prefix.length() + " operations were linearized, but not this one:");
    lines.add(prefix.pending().first().toString());
    lines.add("The best partial linearization ends with these operations:");
    var operations = prefix.operations();
    operations.stream()
        .skip(Math.max(0, operations.size() - MAX_LISTED_OPERATIONS))
        .forEach(operation -> lines.add("  " + operation));
    lines.add(
        "The state is then " + prefix.state() + ". The candidates for the next operation are:");
    prefix.pending().stream()
        .limit(MAX_LISTED_OPERATIONS)
        .forEach(operation -> lines.add("  " + withExpectedResult(operation)));
    if (needsLog()) {
      lines.add(
          "The handler uses its context or timers, which a history does not record, so this"
              + " verdict may be wrong. Check this state machine with Simulation.linearizable.");
    }
    return lines.toString();
  }

  private boolean needsLog() {
    for (var step = prefix; step.before() != null; step = step.before()) {
      if (model.needsLog(step.before().state(), step.last().request())) {
        return true;
      }
    }
    return prefix.pending().stream()
        .anyMatch(next -> model.needsLog(prefix.state(), next.request()));
  }

  private String withExpectedResult(Operation operation) {
    return operation
        + model
            .effect(prefix.state(), operation.request())
            .map(Model.Step::result)
            .map(result ->
                ContentEquality.areEqual(operation.result().get(), result)
                    ? ", as expected"
                    : ", but the result would be " + result)
            .orElse(", but the handler would throw");
  }
}
