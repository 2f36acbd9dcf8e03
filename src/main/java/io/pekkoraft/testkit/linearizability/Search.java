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
 * Searches for a linearization, best first: it prefers long prefixes, and those that assume the
 * effects of few operations with an unknown outcome ("unknown operations").
 *
 * <p>Two prefixes with the same remaining operations and the same state have the same {@link
 * Prefix.MemoKey}, and the search needs to extend only one of them (Lowe's memoization). They may
 * contain different unknown operations, however. So a prefix is dropped only if it contains all the
 * unknown operations of an earlier prefix with the same memo key.
 */
final class Search<S> {
  /**
   * Each unknown operation in a prefix lowers its score by this amount; each other operation raises
   * it by one.
   */
  private static final int UNKNOWN_PENALTY = 8;

  private static final Comparator<Operation> BY_RETURN =
      Comparator.comparingLong(Operation::returned);

  private final Model<S> model;
  private final List<Operation> known;
  private final List<Operation> unknown;

  /** For each unknown operation, the previous one with an equal command, or null. */
  private final Map<Operation, Operation> previousEqual = new HashMap<>();

  /** For each memo key, the sets of unknown operations of the prefixes visited so far. */
  private final Map<Prefix.MemoKey<S>, List<Set<Operation>>> visited = new HashMap<>();

  private final PriorityQueue<Task<S>> tasks = new PriorityQueue<>();
  private Prefix<S> furthest;
  private long tasksCreated;
  private long steps;

  /**
   * A prefix to be extended, by an operation that has returned or by an unknown one.
   *
   * @param number the sequence number of the task. Among tasks with equal scores the newest runs
   *     first, so that the search is depth-first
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
   * @param operations in the order of their calls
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
   * Fills {@link #previousEqual}. Unknown operations with equal commands are interchangeable, so
   * the search tries them only in the order of their calls.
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

  /** The number of tried operations and compared prefixes. */
  long steps() {
    return steps;
  }

  /** The linearization if it is {@link #found}, otherwise the prefix with the latest deadline. */
  Prefix<S> furthest() {
    return furthest;
  }

  /**
   * Extends the prefix by a read whose recorded result matches the state. No other order needs to
   * be tried, because a read does not change the state.
   *
   * @return whether such a read is pending
   */
  private boolean extendByRead(Prefix<S> prefix) {
    return prefix.pending().stream().anyMatch(next -> next.isRead() && extendBy(next, prefix));
  }

  private void extendByCommands(Prefix<S> prefix) {
    // The operation that returned first is added last, so the search extends it first.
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

  /** Queues the prefix for extension, unless a prefix visited earlier makes it redundant. */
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
