package io.pekkoraft.internal.core.common.util;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Utility methods for inspecting the chain of causes of an exception. */
public final class ExceptionCauses {
  /**
   * The maximum number of exceptions that are read from a chain of causes. The limit is needed
   * because a chain may contain a cycle.
   */
  private static final int MAX_CHAIN_LENGTH = 100;

  private ExceptionCauses() {}

  /** Returns the exception followed by its chain of causes, up to a total of 100 exceptions. */
  public static List<Throwable> of(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CHAIN_LENGTH)
        .toList();
  }

  /**
   * Returns the original failure of a {@code CompletionStage}, which dependent stages wrap in a
   * {@link CompletionException}. Returns null if {@code failure} is null.
   */
  public static Throwable unwrapped(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  /** Returns a description of the failure for use in a message to an operator. */
  public static String reasonOf(Throwable failure) {
    var cause = unwrapped(failure);
    return cause instanceof TimeoutException
        ? "no answer in time"
        : Objects.requireNonNullElse(cause.getMessage(), cause.toString());
  }

  /**
   * Returns the last exception in the chain of causes, or {@code failure} itself if it has no
   * cause.
   */
  public static Throwable root(Throwable failure) {
    var causes = of(failure);
    return causes.get(causes.size() - 1);
  }
}
