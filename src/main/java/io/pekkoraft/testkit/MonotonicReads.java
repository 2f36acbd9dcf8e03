package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks reads with session consistency: the result of a read must reflect at least the client's
 * earlier reads and writes (thesis §6.4). This class applies all commands to its own state machine,
 * so that it knows the state at every index.
 */
final class MonotonicReads {
  private final States<?> states;
  private final Map<Command<?>, Long> indexes = new HashMap<>();

  /** Every state, by the index of the command that led to it. */
  private static final class States<S> {
    private final CommandHandler<S> handler;
    private final QueryHandler<S> queryHandler;
    private final TreeMap<Long, S> byIndex = new TreeMap<>();

    private States(StateMachine<S> machine) {
      this.handler = machine.commandHandler();
      this.queryHandler = machine.queryHandler();
      byIndex.put(0L, machine.emptyState());
    }

    private void apply(LogIndex index, Term term, Command<?> command) {
      var before = byIndex.lastEntry().getValue();
      try {
        var effect = handler.handle(CommandContext.of(index, term), before, command);
        byIndex.put(index.value(), effect.newState().orElse(before));
      } catch (Exception | AssertionError e) {
        byIndex.put(index.value(), before);
      } catch (StackOverflowError e) {
        // The handlers of some tests throw this error at random. A peer has already applied the
        // command, so a retry can succeed.
        apply(index, term, command);
      }
    }

    /** The lowest index, at or after {@code seen}, at whose state the query has this result. */
    private long firstIndexWithResult(long seen, Query<?> query, Object result) {
      var index = byIndex.floorKey(seen);
      while (index != null) {
        if (queryHandler.answer(byIndex.get(index), query).equals(result)) {
          return Math.max(seen, index);
        }
        index = byIndex.higherKey(index);
      }
      throw new AssertionError(
          "a read returns an older state than its client had seen: "
              + query
              + " returned "
              + result
              + ", but no state at or after index "
              + seen
              + " gives that result");
    }
  }

  MonotonicReads(StateMachine<?> machine) {
    this.states = new States<>(machine);
  }

  /** Records a command when the first peer applies it. */
  void applied(LogIndex index, Term term, Command<?> command) {
    states.apply(index, term, command);
    indexes.putIfAbsent(command, index.value());
  }

  /** The index at which a command first took effect, or 0 if it never did. */
  long indexOf(Command<?> command) {
    return indexes.getOrDefault(command, 0L);
  }

  /**
   * Checks the result of a read, and returns the index up to which the client has now seen all
   * writes.
   *
   * @param seen the index up to which the client had seen all writes before the read
   * @throws AssertionError if no state at or after {@code seen} gives the read's result
   */
  long check(long seen, Request<?> read) {
    return states.firstIndexWithResult(seen, (Query<?>) read.message(), read.result());
  }
}
