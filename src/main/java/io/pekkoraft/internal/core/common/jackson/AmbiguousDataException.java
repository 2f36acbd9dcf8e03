package io.pekkoraft.internal.core.common.jackson;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.util.Optional;

/**
 * Thrown instead of reading stored data as a value that may differ from the one that was written.
 * The message names the field, and the annotation or migration that makes the data readable.
 */
public final class AmbiguousDataException extends IllegalArgumentException {
  AmbiguousDataException(String message) {
    super(message + " See docs/raft/state-machines.md#data-that-no-longer-fits-its-class");
  }

  /** Returns this kind of exception if {@code failure} is one, or was caused by one. */
  public static Optional<AmbiguousDataException> in(Throwable failure) {
    return ExceptionCauses.of(failure).stream()
        .filter(AmbiguousDataException.class::isInstance)
        .map(AmbiguousDataException.class::cast)
        .findFirst();
  }
}
