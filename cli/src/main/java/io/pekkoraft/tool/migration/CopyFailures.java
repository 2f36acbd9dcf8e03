package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Builds the error messages of the migration commands, which copy an application's data from one
 * journal (the source) to another (the target). After a failure, the operator must know whether the
 * application may be started on the target. Each message therefore states the cause first, followed
 * by the state in which the failure has left the target, such as {@link #UNCHANGED} or {@link
 * #INCOMPLETE}.
 */
public final class CopyFailures {
  public static final String UNCHANGED = "Nothing was changed.";
  public static final String INCOMPLETE =
      "The copy is incomplete: do not start the application on it. Run the command again to"
          + " continue.";
  public static final String MOVED =
      "The source has changed during the copy, or is being written. Stop the application.";
  public static final String EMPTY =
      "The source is empty. Check the direction of the copy, the URL, the namespace and the data"
          + " directory.";

  private CopyFailures() {}

  public static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalStateException(otherwise);
    }
  }

  /**
   * Runs {@code steps} and returns their result. A failure is rethrown as an {@link
   * IllegalStateException} whose message ends with {@code consequence}, which describes the state
   * of the target.
   */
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
