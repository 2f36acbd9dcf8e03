package io.pekkoraft.internal.core.common.util;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Finds the causes of an exception. */
public final class ExceptionCauses {
  /** Limits the search, because a chain of causes may contain a cycle. */
  private static final int MAX_CHAIN_LENGTH = 100;

  private ExceptionCauses() {}

  /** The exception, its cause, the cause of that, and so on; at most 100 exceptions. */
  public static List<Throwable> of(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CHAIN_LENGTH)
        .toList();
  }

  /**
   * The original failure of a {@code CompletionStage}, which dependent stages wrap in a {@link
   * CompletionException}. Null if {@code failure} is null.
   */
  public static Throwable unwrapped(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  /** The failure as a phrase for an operator. */
  public static String reasonOf(Throwable failure) {
    var cause = unwrapped(failure);
    return cause instanceof TimeoutException
        ? "no answer in time"
        : Objects.requireNonNullElse(cause.getMessage(), cause.toString());
  }

  /** The last cause; the exception itself if it has none. */
  public static Throwable root(Throwable failure) {
    var causes = of(failure);
    return causes.get(causes.size() - 1);
  }
}
