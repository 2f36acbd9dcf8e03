package io.pekkoraft.internal.core.common.util;

import io.pekkoraft.internal.core.common.util.ApplicationCode.Call;

/**
 * Tells the API that a command handler is replaying a command which release 0.3.0 accepted.
 *
 * <p>In 0.3.0, {@code thenStartTimer} threw an exception for a negative delay, and the caller was
 * told that its command had no effect. The command is still in the log. If the replay accepted the
 * delay, the command would take effect after all. Rejecting the effect after the handler has
 * returned would not be the same, because a handler may catch the exception. The method has no
 * access to the command's context, so the rule is attached to the thread.
 */
public final class LegacyRules {
  private static final ThreadLocal<Boolean> IN_EFFECT = new ThreadLocal<>();

  private LegacyRules() {}

  /** Calls a command handler with the rules of 0.3.0 in effect. */
  public static <T> T call(Call<T> handler) {
    IN_EFFECT.set(true);
    try {
      return ApplicationCode.call(handler);
    } finally {
      IN_EFFECT.remove();
    }
  }

  /** Whether the current thread is inside {@link #call}. */
  public static boolean areInEffect() {
    return IN_EFFECT.get() != null;
  }
}
