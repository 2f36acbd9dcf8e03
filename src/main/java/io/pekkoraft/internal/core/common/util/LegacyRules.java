package io.pekkoraft.internal.core.common.util;

import io.pekkoraft.internal.core.common.util.ApplicationCode.Call;

/**
 * Signals to the public API that a command handler is replaying a command from release 0.3.0, so
 * that the API applies the validation rules of that release. After an upgrade, {@code Applier}
 * calls the handler through {@link #call} if a leader running 0.3.0 appended the command to the
 * log.
 *
 * <p>The current release accepts a negative delay in {@code Effect.thenStartTimer}, with which a
 * handler schedules a later command. In 0.3.0, that method threw an exception for such a delay, and
 * the client was informed that its command had no effect. The command is still in the log. If the
 * replay accepted the delay, the command would take effect after all.
 *
 * <p>{@code thenStartTimer} itself must throw again, because a handler may catch the exception and
 * return a different {@code Effect}. Checking the delay after the handler has returned would not
 * reproduce that outcome. The method has no access to the command's context, so a thread-local
 * variable tells it which rules apply.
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

  /**
   * Returns true if the current thread is inside {@link #call}, so that the rules of release 0.3.0
   * apply.
   */
  public static boolean areInEffect() {
    return IN_EFFECT.get() != null;
  }
}
