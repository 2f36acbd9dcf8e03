package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.testkit.linearizability.RegisterTestbed.OnKey;
import io.pekkoraft.testkit.linearizability.RegisterTestbed.Registers;
import java.util.ArrayList;
import java.util.List;
import org.pcollections.PMap;

/**
 * The definition of linearizability: tries all orders of the operations.
 *
 * @param until operations that returned later may be left out
 */
record ExhaustiveSearch(List<Operation> left, PMap<String, Integer> state, long until) {
  static boolean explains(List<Operation> operations, long until) {
    return new ExhaustiveSearch(operations, new Registers().emptyState(), until).isPossible();
  }

  private boolean isPossible() {
    return left.stream().allMatch(operation -> operation.returned() > until)
        || left.stream().filter(this::mayComeNext).anyMatch(this::isPossibleAfter);
  }

  private boolean mayComeNext(Operation operation) {
    return left.stream().noneMatch(other -> other.returned() < operation.called());
  }

  private boolean isPossibleAfter(Operation operation) {
    var next = after(state, operation);
    var others = new ArrayList<>(left);
    others.remove(operation);
    return next != null && new ExhaustiveSearch(others, next, until).isPossible();
  }

  /**
   * The state after the operation, or null if the operation gives another result in {@code state}
   * than the recorded one.
   */
  static PMap<String, Integer> after(PMap<String, Integer> state, Operation operation) {
    var effect = new Registers().handle(state, (OnKey) operation.request());
    return operation.result().filter(result -> !result.equals(effect.result())).isPresent()
        ? null
        : effect.newState().orElse(state);
  }
}
