package io.pekkoraft.internal.core.raft.rules.session;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.pekkoraft.internal.core.common.settings.SessionLimits;
import java.util.Locale;
import java.util.function.Function;

/** The limits in a session table or a log entry, before they are validated. */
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
   * @param malformed creates the exception from the end of a sentence, "has invalid limits: ..."
   */
  SessionLimits validated(Function<String, IllegalArgumentException> malformed) {
    try {
      return new SessionLimits(expireAfterMillis, sessions, replyBytes, inFlight);
    } catch (IllegalArgumentException ignored) {
      // Its message would report a wrong setting, but the problem is damaged data.
      var problem =
          "has invalid limits: expiry after %s ms, %s sessions, %s bytes of replies, %s commands in"
              + " flight";
      throw malformed.apply(
          String.format(Locale.ROOT, problem, expireAfterMillis, sessions, replyBytes, inFlight));
    }
  }
}
