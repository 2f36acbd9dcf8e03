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
 * @param before the prefix without its last operation, null if this is the empty one
 * @param state the state after the last operation
 * @param pending the operations that may come next: they were called before {@link #deadline()} and
 *     have returned; in the order of their returns
 * @param opened the number of operations that were ever pending
 * @param unknown the operations with an unknown outcome that are assumed to have taken effect
 * @param length the number of operations in this prefix that have a known result
 */
record Prefix<S>(
    Prefix<S> before,
    Operation last,
    S state,
    NavigableSet<Operation> pending,
    int opened,
    Set<Operation> unknown,
    int length) {

  /**
   * The first return of a pending operation. An operation that was called after it must come later
   * in the order.
   */
  long deadline() {
    return pending.isEmpty() ? Operation.NEVER : pending.first().returned();
  }

  /**
   * The key for memoization. Two prefixes at the same position can be extended by the same
   * operations, except that they may have used up different operations with an unknown outcome.
   */
  record Position<S>(NavigableSet<Operation> pending, S state) {}

  Position<S> position() {
    return new Position<>(pending, state);
  }

  Prefix<S> withUnknown(Operation operation, S next) {
    var more = new HashSet<>(unknown);
    more.add(operation);
    return new Prefix<>(this, operation, next, pending, opened, more, length);
  }

  /**
   * @param calls all operations that have returned, in the order of their calls
   */
  Prefix<S> with(Operation operation, S next, List<Operation> calls) {
    var left = new TreeSet<>(pending);
    left.remove(operation);
    return new Prefix<>(this, operation, next, left, opened, unknown, length + 1).opening(calls);
  }

  /**
   * Adds to {@code pending} the operations that were called before the deadline. Each of them may
   * make the deadline earlier.
   */
  Prefix<S> opening(List<Operation> calls) {
    var open = new TreeSet<>(pending);
    var next = opened;
    while (next < calls.size()
        && (open.isEmpty() || calls.get(next).called() < open.first().returned())) {
      open.add(calls.get(next++));
    }
    return new Prefix<>(before, last, state, open, next, unknown, length);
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
