package io.pekkoraft.internal.core.common.jackson;

import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Thrown instead of reading stored data as a value that may differ from the one that was written.
 * The message names the field, and the annotation or migration that makes the data readable.
 */
public final class AmbiguousDataException extends IllegalArgumentException {
  /** Bounds the search, because causes may form a cycle. */
  private static final int MAX_CAUSES = 100;

  AmbiguousDataException(String message) {
    super(message + " See docs/raft/state-machines.md#data-that-no-longer-fits-its-class");
  }

  /** Returns this kind of exception if {@code failure} is one, or was caused by one. */
  public static Optional<AmbiguousDataException> in(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .filter(AmbiguousDataException.class::isInstance)
        .map(AmbiguousDataException.class::cast)
        .findFirst();
  }
}
