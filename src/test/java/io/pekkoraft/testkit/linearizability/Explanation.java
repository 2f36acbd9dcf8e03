package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.Effect;
import java.util.StringJoiner;

/** Explains in text why a {@link Prefix} of a linearization can't be extended. */
final class Explanation<S> {
  private static final int LINES = 10;

  private final Model<S> model;
  private final Prefix<S> prefix;

  Explanation(Model<S> model, Prefix<S> prefix) {
    this.model = model;
    this.prefix = prefix;
  }

  String of(Object key) {
    var lines = new StringJoiner("\n  ");
    lines.add(
        ": key " + key + ", " + prefix.length() + " operations explained, but not the return of");
    lines.add(prefix.pending().first().toString());
    lines.add("The furthest explanation ends with");
    var operations = prefix.operations();
    operations.stream()
        .skip(Math.max(0, operations.size() - LINES))
        .forEach(operation -> lines.add("  " + operation));
    lines.add("in the state " + prefix.state() + ", in which");
    prefix.pending().stream()
        .limit(LINES)
        .forEach(operation -> lines.add("  " + inState(operation)));
    return lines.toString();
  }

  private String inState(Operation operation) {
    return operation
        + model
            .effect(prefix.state(), operation.request())
            .map(Effect::result)
            .map(
                result -> operation.result().get().equals(result) ? " fits" : " would be " + result)
            .orElse(" would fail");
  }
}
