package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.testkit.linearizability.RegisterTestbed.OnKey;
import io.pekkoraft.testkit.linearizability.RegisterTestbed.Registers;
import java.util.ArrayList;
import java.util.List;
import org.pcollections.PMap;

/**
 * Decides linearizability by trying all orders of the operations. The tests use it as the reference
 * for {@link Search}.
 *
 * @param remaining the operations that are not yet in the order
 * @param state the state after the operations that are in the order
 * @param until a position in the history; operations that returned after it may be left out
 */
record ExhaustiveSearch(List<Operation> remaining, PMap<String, Integer> state, long until) {
  static boolean isLinearizable(List<Operation> operations, long until) {
    return new ExhaustiveSearch(operations, new Registers().emptyState(), until).canComplete();
  }

  private boolean canComplete() {
    return remaining.stream().allMatch(operation -> operation.returned() > until)
        || remaining.stream().filter(this::mayComeNext).anyMatch(this::canCompleteAfter);
  }

  private boolean mayComeNext(Operation operation) {
    return remaining.stream().noneMatch(other -> other.returned() < operation.called());
  }

  private boolean canCompleteAfter(Operation operation) {
    var next = stateAfter(state, operation);
    var others = new ArrayList<>(remaining);
    others.remove(operation);
    return next != null && new ExhaustiveSearch(others, next, until).canComplete();
  }

  /**
   * The state after the operation, or null if the operation gives a result in {@code state} that
   * differs from the recorded result.
   */
  static PMap<String, Integer> stateAfter(PMap<String, Integer> state, Operation operation) {
    var effect = new Registers().handle(state, (OnKey) operation.request());
    return operation.result().filter(result -> !result.equals(effect.result())).isPresent()
        ? null
        : effect.newState().orElse(state);
  }
}
