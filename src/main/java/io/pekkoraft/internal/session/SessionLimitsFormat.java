package io.pekkoraft.internal.session;

import io.pekkoraft.SessionLimits;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.function.Function;

/** Reads the limits that a session table or a log entry contains. */
final class SessionLimitsFormat {
  private SessionLimitsFormat() {}

  /**
   * Reads the limits at the position of {@code in}.
   *
   * @param malformed creates the exception for invalid limits. It receives the end of a sentence
   *     ("has invalid limits: ...") and puts the name of the table or entry in front
   */
  static SessionLimits read(ByteBuffer in, Function<String, IllegalArgumentException> malformed) {
    var expireAfterMillis = in.getLong();
    var maxSessions = in.getInt();
    var maxTotalReplyBytes = in.getLong();
    var maxInFlight = in.getInt();
    try {
      return new SessionLimits(expireAfterMillis, maxSessions, maxTotalReplyBytes, maxInFlight);
    } catch (IllegalArgumentException ignored) {
      // The caught exception is not kept as the cause, because its message reports a wrong setting,
      // whereas the real problem is damaged data.
      throw malformed.apply(
          String.format(
              Locale.ROOT,
              "has invalid limits: expiry after %s ms, %s sessions, %s bytes of replies, %s"
                  + " commands in flight",
              expireAfterMillis,
              maxSessions,
              maxTotalReplyBytes,
              maxInFlight));
    }
  }
}
