package io.pekkoraft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * A partial linearization: a sequence of operations from a history that may have taken effect in
 * this order, before any other operation. {@link Search} extends prefixes one operation at a time,
 * until a prefix contains all operations with a known result. Each prefix links to the prefix that
 * it extends.
 *
 * @param before the prefix without its last operation, or null if this prefix is empty
 * @param last the last operation, or null if this prefix is empty
 * @param state the state of the state machine after the last operation
 * @param pending the operations with a known result that may come next. An operation is pending if
 *     it has a known result, is not in this prefix, and was called before every other such
 *     operation returned. The operations are sorted in the order in which they returned
 * @param everPending the number of operations that are pending now or were pending earlier. If the
 *     operations with a known result are listed in the order of their calls, this number is the
 *     index of the next operation to become pending
 * @param unknown the operations with an unknown outcome that this prefix assumes to have taken
 *     effect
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
   * Returns the earliest return of any pending operation, as a position in the {@link History},
   * which numbers all calls and returns consecutively. Returns {@link Operation#NEVER} if no
   * operation is pending. An operation that was called after this position cannot come next,
   * because the operation that had already returned must precede it.
   */
  long deadline() {
    return pending.isEmpty() ? Operation.NEVER : pending.first().returned();
  }

  /**
   * The key under which the search remembers the prefixes that it has visited. Two prefixes with
   * equal keys can be extended by the same operations with a known result. The two prefixes may
   * still differ in which operations with an unknown outcome they contain.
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
   * Returns this prefix extended by a pending operation that leads to the state {@code next}.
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
   * Returns a copy of this prefix in which the operations that were called before the deadline have
   * been added to {@code pending}. Each added operation may make the deadline earlier.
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

  /** Returns all operations of this prefix, from first to last. */
  List<Operation> operations() {
    var operations = new ArrayList<Operation>();
    for (var prefix = this; prefix.before != null; prefix = prefix.before) {
      operations.add(prefix.last);
    }
    Collections.reverse(operations);
    return operations;
  }
}
