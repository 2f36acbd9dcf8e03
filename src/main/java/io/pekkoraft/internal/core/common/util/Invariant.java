package io.pekkoraft.internal.core.common.util;

import java.util.Locale;

/**
 * Checks what the library's own code guarantees, so that a bug stops a component before the bug
 * reaches a disk or another node. Java's {@code assert} would be off in production, where the rare
 * orders of events occur. These checks are always on.
 *
 * <p>A {@link Violation} ends the component whose memory can no longer be trusted, and the
 * component begins again from its stored state:
 *
 * <ul>
 *   <li>a Raft peer stops, and recovers from its journal;
 *   <li>the embedded journal fails all waiting writes, and reads its files again;
 *   <li>the writer of an event group discards its session and its queue, and claims the group anew;
 *   <li>a replica stops its peer, and opens its database again.
 * </ul>
 *
 * <p>So a check must hold for <em>every</em> input. A malformed message, a damaged file or a wrong
 * argument of the application gets a refusal instead. A message consists of a constant and numbers:
 * it can't reveal the application's data, and a check that passes allocates nothing.
 */
public final class Invariant {
  private Invariant() {}

  /** A bug in the library. It must never be answered as the refusal of one request. */
  public static final class Violation extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private Violation(String rule) {
      super("An invariant of Pekko Raft is violated: " + rule + ". Please report this bug.");
    }
  }

  /**
   * @param rule a constant that says what must hold, such as "a job must be answered only once"
   */
  public static void check(boolean holds, String rule) {
    if (!holds) {
      throw new Violation(rule);
    }
  }

  /**
   * @param rule has a {@code %d} for each of the two numbers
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
