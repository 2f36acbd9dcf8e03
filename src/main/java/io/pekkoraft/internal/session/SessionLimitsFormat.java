package io.pekkoraft.internal.session;

import io.pekkoraft.SessionLimits;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.function.Function;

/** Reads the limits that a session table or a log entry contains. */
final class SessionLimitsFormat {
  private SessionLimitsFormat() {}

  /**
   * @param malformed creates the exception from a description of the problem that has no subject,
   *     such as "has invalid limits"
   */
  static SessionLimits read(ByteBuffer in, Function<String, IllegalArgumentException> malformed) {
    var expireAfterMillis = in.getLong();
    var maxSessions = in.getInt();
    var maxTotalReplyBytes = in.getLong();
    var maxInFlight = in.getInt();
    try {
      return new SessionLimits(expireAfterMillis, maxSessions, maxTotalReplyBytes, maxInFlight);
    } catch (IllegalArgumentException namesASetting) {
      // Not kept as the cause: its message blames a setting, but the data is damaged.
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
