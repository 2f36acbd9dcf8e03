package io.pekkoraft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeSet;

/**
 * Searches for a linearization of a list of operations, on behalf of {@link Linearizability}. The
 * search repeatedly extends a {@link Prefix} (a partial linearization) by one operation. An
 * operation whose outcome is unknown, for example after a timeout, is called an "unknown operation"
 * and may or may not have taken effect. The search is best-first: it prefers long prefixes, and
 * prefixes that contain few unknown operations.
 *
 * <p>Two prefixes have the same {@link Prefix.MemoKey} if they contain the same operations with a
 * known result, and lead to the same state. Normally only one of the two needs to be extended
 * (Lowe's memoization). However, the two prefixes may contain different unknown operations, and
 * each such operation can be used only once. A prefix is therefore dropped only if it contains all
 * the unknown operations of an earlier prefix with the same memo key, because that earlier prefix
 * can then be extended in every way in which the dropped one could.
 */
final class Search<S> {
  /**
   * The amount by which each operation with an unknown outcome lowers the score of a prefix. Each
   * operation with a known result raises the score by one, and the search prefers high scores. The
   * value is a heuristic for the order of the search.
   */
  private static final int UNKNOWN_PENALTY = 8;

  private static final Comparator<Operation> BY_RETURN =
      Comparator.comparingLong(Operation::returned);

  private final Model<S> model;
  private final List<Operation> known;
  private final List<Operation> unknown;

  /**
   * Maps each operation with an unknown outcome to the previous such operation that has an equal
   * command, or to null if there is no such operation.
   */
  private final Map<Operation, Operation> previousEqual = new HashMap<>();

  /**
   * For each memo key, the sets of operations with an unknown outcome in the prefixes that have
   * been queued so far.
   */
  private final Map<Prefix.MemoKey<S>, List<Set<Operation>>> visited = new HashMap<>();

  private final PriorityQueue<Task<S>> tasks = new PriorityQueue<>();
  private Prefix<S> furthest;
  private long tasksCreated;
  private long steps;

  /**
   * A prefix that is waiting to be extended.
   *
   * @param byUnknown true to extend the prefix by an operation with an unknown outcome, or false to
   *     extend it by an operation that has returned
   * @param number the sequence number of the task. Among tasks with equal scores the newest task
   *     runs first, so that the search is depth-first
   */
  private record Task<S>(Prefix<S> prefix, boolean byUnknown, long number)
      implements Comparable<Task<S>> {
    private long score() {
      var assumed = prefix.unknown().size() + (byUnknown ? 1 : 0);
      return prefix.length() - (long) UNKNOWN_PENALTY * assumed;
    }

    @Override
    public int compareTo(Task<S> other) {
      var better = Long.compare(other.score(), score());
      return better != 0 ? better : Long.compare(other.number, number);
    }
  }

  /**
   * Creates a search that starts from the empty prefix. Reads with an unknown outcome are ignored,
   * because they have neither an effect nor a result to check.
   *
   * @param operations the operations to linearize, in the order of their calls
   */
  Search(Model<S> model, List<Operation> operations) {
    this.model = model;
    this.known = operations.stream().filter(each -> !each.isUnknown()).toList();
    this.unknown = operations.stream().filter(each -> each.isUnknown() && !each.isRead()).toList();
    linkEqualCommands();
    var empty =
        new Prefix<S>(null, null, model.emptyState(), new TreeSet<>(BY_RETURN), 0, Set.of(), 0);
    this.furthest = empty.withNewPending(known);
    visit(furthest);
  }

  /**
   * Fills {@link #previousEqual}. Operations that have an unknown outcome and equal commands are
   * interchangeable, so the search tries them only in the order of their calls.
   */
  private void linkEqualCommands() {
    var newest = new HashMap<Object, Operation>();
    for (var operation : unknown) {
      previousEqual.put(operation, newest.put(operation.request(), operation));
    }
  }

  void run(long maxSteps) {
    while (!found() && !exhausted() && steps < maxSteps) {
      var task = tasks.remove();
      if (task.byUnknown) {
        extendByUnknown(task.prefix);
      } else if (!extendByRead(task.prefix)) {
        extendByCommands(task.prefix);
        tasks.add(new Task<>(task.prefix, true, ++tasksCreated));
      }
    }
  }

  boolean found() {
    return furthest.pending().isEmpty();
  }

  boolean exhausted() {
    return tasks.isEmpty();
  }

  /**
   * Returns the number of steps so far. Trying one operation counts as a step, and so does
   * comparing a prefix with one previously visited prefix.
   */
  long steps() {
    return steps;
  }

  /**
   * Returns the complete linearization if the search has {@link #found} one. Otherwise returns the
   * prefix that explains the longest part of the history. That is the prefix with the latest {@link
   * Prefix#deadline}. The deadline is the earliest return among the operations with a known result
   * that the prefix does not contain yet.
   */
  Prefix<S> furthest() {
    return furthest;
  }

  /**
   * Extends the prefix by a pending read whose recorded result matches the prefix's state. An
   * operation is <em>pending</em> if it may come next: it has a known result, is not in the prefix,
   * and was called before every other such operation returned. If there is a matching read, no
   * other extension needs to be tried, because a read does not change the state.
   *
   * @return true if a matching read was found
   */
  private boolean extendByRead(Prefix<S> prefix) {
    return prefix.pending().stream().anyMatch(next -> next.isRead() && extendBy(next, prefix));
  }

  private void extendByCommands(Prefix<S> prefix) {
    // Iterate from the last return to the first. The newest task runs first, so the search then
    // prefers to continue with the operation that returned first.
    for (var next : prefix.pending().descendingSet()) {
      if (!next.isRead()) {
        extendBy(next, prefix);
      }
    }
  }

  private boolean extendBy(Operation next, Prefix<S> prefix) {
    steps++;
    var state = model.stateAfter(prefix.state(), next);
    state.ifPresent(after -> visit(prefix.with(next, after, known)));
    return state.isPresent();
  }

  private void extendByUnknown(Prefix<S> prefix) {
    for (var operation : unknown) {
      if (operation.called() > prefix.deadline()) {
        return;
      }
      if (mayBeAssumed(operation, prefix.unknown())) {
        steps++;
        model
            .stateAfter(prefix.state(), operation)
            .filter(state -> !state.equals(prefix.state()))
            .ifPresent(state -> visit(prefix.withUnknown(operation, state)));
      }
    }
  }

  private boolean mayBeAssumed(Operation operation, Set<Operation> assumed) {
    var previous = previousEqual.get(operation);
    return !assumed.contains(operation) && (previous == null || assumed.contains(previous));
  }

  /** Queues the prefix for extension, unless a previously visited prefix makes it redundant. */
  private void visit(Prefix<S> prefix) {
    var assumed = visited.computeIfAbsent(prefix.memoKey(), key -> new ArrayList<>(1));
    steps += assumed.size();
    if (assumed.stream().anyMatch(prefix.unknown()::containsAll)) {
      return;
    }
    assumed.add(prefix.unknown());
    tasks.add(new Task<>(prefix, false, ++tasksCreated));
    if (prefix.deadline() > furthest.deadline()) {
      furthest = prefix;
    }
  }
}
