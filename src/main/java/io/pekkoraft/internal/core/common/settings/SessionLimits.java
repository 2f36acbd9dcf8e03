package io.pekkoraft.internal.core.common.settings;

import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;

/**
 * Limits of client sessions (thesis §6.3). They decide which sessions expire, so they must be the
 * same on every peer. Therefore the leader writes its own limits into each entry that opens a
 * session, and all peers use those limits from that entry on, even if their settings differ.
 *
 * @param expireAfter the time after which an idle session expires, measured by the timestamps in
 *     the log; at least 1 ms
 * @param maxSessions the maximum number of sessions of all clients, from 1 to {@link #MAX_SESSIONS}
 * @param maxTotalReplyBytes the maximum total size of the cached replies of all sessions in bytes,
 *     from 1 to {@link #MAX_TOTAL_REPLY_BYTES}; each reply counts as its size plus 64 bytes of
 *     memory overhead
 * @param maxInFlight the maximum number of commands of one session in flight, from 1 to {@link
 *     #MAX_IN_FLIGHT}. The count starts at the oldest command without a reply, and includes later
 *     commands that have a reply already
 */
public record SessionLimits(
    Duration expireAfter, int maxSessions, long maxTotalReplyBytes, int maxInFlight) {
  /** The upper bound of {@link #maxInFlight}. */
  public static final int MAX_IN_FLIGHT = 1 << 16;

  /** The upper bound of {@link #maxSessions}. */
  public static final int MAX_SESSIONS = 1 << 24;

  /**
   * The upper bound of {@link #maxTotalReplyBytes}. Together with {@link #MAX_SESSIONS} it ensures
   * that a serialized session table fits into one byte array, as a snapshot requires.
   */
  public static final long MAX_TOTAL_REPLY_BYTES = 1 << 30;

  public SessionLimits {
    if (expireAfter.toMillis() < 1) {
      throw outOfRange("expire-after", "at least 1ms", SettingsReader.text(expireAfter));
    }
    requireInRange("max-sessions", maxSessions, MAX_SESSIONS);
    requireInRange("max-total-reply-size", maxTotalReplyBytes, MAX_TOTAL_REPLY_BYTES);
    requireInRange("max-in-flight", maxInFlight, MAX_IN_FLIGHT);
  }

  /**
   * Creates the limits from the values in the log or in a snapshot, where the time is in
   * milliseconds.
   */
  public SessionLimits(
      long expireAfterMillis, int maxSessions, long maxTotalReplyBytes, int maxInFlight) {
    this(Duration.ofMillis(expireAfterMillis), maxSessions, maxTotalReplyBytes, maxInFlight);
  }

  public long expireAfterMillis() {
    return expireAfter.toMillis();
  }

  private static void requireInRange(String key, long value, long max) {
    if (value < 1 || value > max) {
      throw outOfRange(key, "from 1 to " + max, value);
    }
  }

  private static IllegalArgumentException outOfRange(String key, String range, Object value) {
    return new IllegalArgumentException(
        "The session limit " + key + " must be " + range + ", but was " + value + ".");
  }
}
