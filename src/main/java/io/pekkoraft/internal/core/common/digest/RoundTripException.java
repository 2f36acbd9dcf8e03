package io.pekkoraft.internal.core.common.digest;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a state or another value of the application cannot be serialized, cannot be
 * deserialized, or is read back as a different value. The message names the class, the property if
 * it is known, and what the developer can change. See {@link RoundTrip}.
 */
public final class RoundTripException extends IOException {
  RoundTripException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Returns the message of {@code failure} if it is of this class, and otherwise {@code other}. */
  public static String messageOr(@Nullable Throwable failure, String other) {
    return failure instanceof RoundTripException ? String.valueOf(failure.getMessage()) : other;
  }
}
