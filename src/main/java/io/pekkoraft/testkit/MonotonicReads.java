package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.Query;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks reads with session consistency: the result of a read must reflect at least the client's
 * earlier reads and writes (thesis §6.4).
 */
final class MonotonicReads {
  private final ReplayedLog log;
  private final Map<Command<?>, Long> indexes = new HashMap<>();

  MonotonicReads(ReplayedLog log) {
    this.log = log;
  }

  /** Records a command when the first peer applies it. */
  void applied(AppliedCommand applied) {
    indexes.putIfAbsent(applied.command(), applied.context().index().value());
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
    return log.firstIndexWithResult(seen, (Query<?>) read.message(), read.result())
        .orElseThrow(
            () ->
                new AssertionError(
                    "a read returns an older state than its client had seen: "
                        + read.message()
                        + " returned "
                        + read.result()
                        + ", but no state at or after index "
                        + seen
                        + " gives that result"));
  }
}
