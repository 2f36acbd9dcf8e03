package io.pekkoraft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * The beginning of a linearization: operations in the order in which they may have taken effect.
 *
 * @param before the prefix without its last operation, or null if this prefix is empty
 * @param last the last operation, or null if this prefix is empty
 * @param state the state after the last operation
 * @param pending the operations with a known result that may come next, because they were called
 *     before {@link #deadline()}; sorted by their returns
 * @param everPending the number of operations that were ever pending
 * @param unknown the operations with an unknown outcome that are assumed to have taken effect
 * @param length the number of operations in this prefix that have a known result
 */
record Prefix<S>(
    Prefix<S> before,
    Operation last,
    S state,
    NavigableSet<Operation> pending,
    int everPending,
    Set<Operation> unknown,
    int length) {

  /**
   * The earliest return of any pending operation. An operation that was called after this deadline
   * can't come next.
   */
  long deadline() {
    return pending.isEmpty() ? Operation.NEVER : pending.first().returned();
  }

  /**
   * The key for memoization. Two prefixes with equal keys can be extended by the same operations
   * with a known result. They may differ in which operations with an unknown outcome they already
   * contain.
   */
  record MemoKey<S>(NavigableSet<Operation> pending, S state) {}

  MemoKey<S> memoKey() {
    return new MemoKey<>(pending, state);
  }

  Prefix<S> withUnknown(Operation operation, S next) {
    var more = new HashSet<>(unknown);
    more.add(operation);
    return new Prefix<>(this, operation, next, pending, everPending, more, length);
  }

  /**
   * This prefix, extended by a pending operation that leads to the state {@code next}.
   *
   * @param calls all operations with a known result, in the order of their calls
   */
  Prefix<S> with(Operation operation, S next, List<Operation> calls) {
    var remaining = new TreeSet<>(pending);
    remaining.remove(operation);
    return new Prefix<>(this, operation, next, remaining, everPending, unknown, length + 1)
        .withNewPending(calls);
  }

  /**
   * Adds to {@code pending} the operations that were called before the deadline. Each of them may
   * make the deadline earlier.
   */
  Prefix<S> withNewPending(List<Operation> calls) {
    var extended = new TreeSet<>(pending);
    var next = everPending;
    while (next < calls.size()
        && (extended.isEmpty() || calls.get(next).called() < extended.first().returned())) {
      extended.add(calls.get(next++));
    }
    return new Prefix<>(before, last, state, extended, next, unknown, length);
  }

  /** All operations, first to last. */
  List<Operation> operations() {
    var operations = new ArrayList<Operation>();
    for (var prefix = this; prefix.before != null; prefix = prefix.before) {
      operations.add(prefix.last);
    }
    Collections.reverse(operations);
    return operations;
  }
}
