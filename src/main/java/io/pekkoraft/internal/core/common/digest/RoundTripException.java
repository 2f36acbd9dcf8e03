package io.pekkoraft.internal.core.common.digest;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A state or another value of the application does not survive serialization. The message names the
 * class, the property if it is known, and what the developer can change. See {@link RoundTrip}.
 */
public final class RoundTripException extends IOException {
  RoundTripException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
