package io.pekkoraft.internal.core.raft.rules.session;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.pekkoraft.internal.core.common.settings.SessionLimits;
import java.util.Locale;
import java.util.function.Function;

/**
 * The stored form of {@link SessionLimits} in an encoded session table or in a log entry that opens
 * a session. The values are not checked until {@link #validated} is called, so that invalid values
 * can be reported as corrupt data.
 */
@JsonFormat(shape = JsonFormat.Shape.ARRAY)
record StoredLimits(long expireAfterMillis, int sessions, long replyBytes, int inFlight) {
  static StoredLimits of(SessionLimits limits) {
    return new StoredLimits(
        limits.expireAfterMillis(),
        limits.maxSessions(),
        limits.maxTotalReplyBytes(),
        limits.maxInFlight());
  }

  /**
   * Converts the stored values to {@link SessionLimits}, or throws an {@code
   * IllegalArgumentException} if they are invalid.
   *
   * @param malformed creates the exception to throw. It receives a description without a subject,
   *     such as "has invalid limits: ...", and adds the name of the data that was being decoded
   */
  SessionLimits validated(Function<String, IllegalArgumentException> malformed) {
    try {
      return new SessionLimits(expireAfterMillis, sessions, replyBytes, inFlight);
    } catch (IllegalArgumentException ignored) {
      // Replace the original exception, because its message would report an invalid setting
      // although the cause is corrupt data.
      var problem =
          "has invalid limits: expiry after %s ms, %s sessions, %s bytes of replies, %s commands in"
              + " flight";
      throw malformed.apply(
          String.format(Locale.ROOT, problem, expireAfterMillis, sessions, replyBytes, inFlight));
    }
  }
}
