package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Words the failures of a copy. An operator must know whether the application may start after one,
 * so each message names its cause, and then the state in which it has left the target.
 */
public final class CopyFailures {
  public static final String UNCHANGED = "Nothing was changed.";
  public static final String INCOMPLETE =
      "The copy is incomplete: do not start the application on it. Run the command again to"
          + " continue.";
  public static final String MOVED =
      "The source has changed during the copy, or is being written. Stop the application.";
  public static final String EMPTY =
      "The source is empty. Check the direction, the URL, the namespace and the data directory.";

  private CopyFailures() {}

  public static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalStateException(otherwise);
    }
  }

  /** Adds the consequence to the message of a failure. */
  public static <R> R explained(String consequence, Supplier<R> steps) {
    try {
      return steps.get();
    } catch (RuntimeException e) {
      var cause = ExceptionCauses.unwrapped(e);
      throw new IllegalStateException(
          Objects.requireNonNullElse(cause.getMessage(), cause) + "\n" + consequence, cause);
    }
  }
}
