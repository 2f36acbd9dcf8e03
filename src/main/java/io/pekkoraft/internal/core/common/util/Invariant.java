package io.pekkoraft.internal.core.common.util;

import java.util.Locale;

/**
 * Checks the invariants of the library's own code, so that a component stops before the effects of
 * a bug reach a disk or another node. These checks are always enabled. Java's {@code assert} would
 * be disabled in production, which is where rare orders of events occur.
 *
 * <p>A {@link Violation} stops the component whose in-memory state can no longer be trusted, and
 * the component restarts from its stored state. For example:
 *
 * <ul>
 *   <li>A Raft peer stops and recovers from its journal.
 *   <li>The embedded journal (the write-ahead log of a node's peers) fails all pending writes and
 *       reads its files again.
 *   <li>A replica of an event group (a Raft group that stores a share of the persistent entities)
 *       stops its peer and reopens its RocksDB database.
 *   <li>The writer of an event group (the actor that validates and proposes the group's write
 *       requests) discards its queue of requests, and registers with the group as its writer again.
 * </ul>
 *
 * A checked condition must therefore hold for <em>every</em> input. A malformed message, a corrupt
 * file or an invalid argument from the application must be rejected with an ordinary error instead.
 * The message of a violation consists of a constant and numbers, so it cannot reveal the
 * application's data, and a check that passes allocates nothing.
 */
public final class Invariant {
  private Invariant() {}

  /**
   * Thrown when an invariant is violated, which indicates a bug in the library. This exception must
   * never be handled by merely rejecting the current request.
   */
  public static final class Violation extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private Violation(String rule) {
      super("An invariant of Pekko Raft is violated: " + rule + ". Please report this bug.");
    }
  }

  /**
   * Throws a {@link Violation} unless {@code holds} is true.
   *
   * @param rule a constant that states the invariant, such as "a job must be answered only once"
   */
  public static void check(boolean holds, String rule) {
    if (!holds) {
      throw new Violation(rule);
    }
  }

  /**
   * Throws a {@link Violation} with two numbers in its message unless {@code holds} is true.
   *
   * @param rule a constant format string that states the invariant, with a {@code %d} for each of
   *     the two numbers
   */
  public static void check(boolean holds, String rule, long first, long second) {
    if (!holds) {
      throw new Violation(String.format(Locale.ROOT, rule, first, second));
    }
  }

  /** Checks that the calling thread is inside {@code synchronized (monitor)}. */
  public static void checkHeld(Object monitor) {
    check(Thread.holdsLock(monitor), "the caller must hold the monitor that guards this state");
  }
}
