package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.Query;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks the results of simulated reads that need not be linearizable, but must not be older than a
 * known log index. For example, a read with session consistency must reflect at least the client's
 * own earlier reads and writes (Ongaro's thesis §6.4).
 *
 * <p>The caller tracks that index. This class verifies that the state at that index, or a later
 * state in the {@link ReplayedLog}, produces the result of the read.
 */
final class MonotonicReads {
  private final ReplayedLog log;
  private final Map<ContentEquality.Key, Long> indexes = new HashMap<>();

  MonotonicReads(ReplayedLog log) {
    this.log = log;
  }

  /** Records the log index of a command. Called when the first peer applies the command. */
  void applied(AppliedCommand applied) {
    indexes.putIfAbsent(
        new ContentEquality.Key(applied.command()), applied.context().index().value());
  }

  /**
   * Returns the log index at which the command was first applied, or 0 if it has not been applied.
   */
  long indexOf(Command<?> command) {
    return indexes.getOrDefault(new ContentEquality.Key(command), 0L);
  }

  /**
   * Checks the result of a read, and returns the log index up to which the client has now seen all
   * writes.
   *
   * @param seen the log index up to which the client had seen all writes before the read
   * @throws AssertionError if no state at or after {@code seen} produces the result of the read
   */
  long check(long seen, Request<?> read) {
    return log.firstIndexWithResult(seen, (Query<?>) read.message(), read.result())
        .orElseThrow(() ->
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
