package io.pekkoraft.dashboard;

import com.typesafe.config.Config;
import io.pekkoraft.PeerDetails;
import java.time.Duration;

/**
 * Settings of the dashboard, from the section {@code pekko-raft.dashboard}.
 *
 * @param frameInterval the time between two frames, which update the peers' states
 * @param messagesInterval the time between two samples of messages
 * @param maxMessages the maximum number of messages of each kind in a sample
 * @param logEntries the number of entries that are shown from the end of each log
 * @param maxPages the maximum number of browser pages that are connected at the same time
 * @param pageBuffer the number of updates that are buffered for each page
 * @param pageTimeout the time after which a page that reads nothing is disconnected
 * @param keptEvents the number of events that are kept for pages that connect later
 */
record DashboardSettings(
    Duration frameInterval,
    Duration messagesInterval,
    int maxMessages,
    int logEntries,
    int maxPages,
    int pageBuffer,
    Duration pageTimeout,
    int keptEvents) {
  private static final Duration MIN_DURATION = Duration.ofMillis(20);

  DashboardSettings {
    requireMinDuration("frame-interval", frameInterval);
    requireMinDuration("messages-interval", messagesInterval);
    requireAtLeast("max-messages", maxMessages, 1);
    requireAtLeast("log-entries", logEntries, 1);
    requireAtLeast("max-pages", maxPages, 1);
    requireAtLeast("page-buffer", pageBuffer, 2);
    requireMinDuration("page-timeout", pageTimeout);
    requireAtLeast("kept-events", keptEvents, 1);
    if (logEntries > PeerDetails.MAX_ENTRIES) {
      throw outOfRange("log-entries", logEntries, "at most " + PeerDetails.MAX_ENTRIES);
    }
  }

  /**
   * @throws IllegalArgumentException when a value is out of range; the message names the key
   */
  static DashboardSettings create(Config config) {
    var section = config.getConfig("pekko-raft.dashboard");
    return new DashboardSettings(
        section.getDuration("frame-interval"),
        section.getDuration("messages-interval"),
        section.getInt("max-messages"),
        section.getInt("log-entries"),
        section.getInt("max-pages"),
        section.getInt("page-buffer"),
        section.getDuration("page-timeout"),
        section.getInt("kept-events"));
  }

  private static void requireAtLeast(String key, long value, long min) {
    if (value < min) {
      throw outOfRange(key, value, "at least " + min);
    }
  }

  private static void requireMinDuration(String key, Duration value) {
    if (value.compareTo(MIN_DURATION) < 0) {
      throw outOfRange(
          key, value.toMillis() + " ms", "at least " + MIN_DURATION.toMillis() + " ms");
    }
  }

  private static IllegalArgumentException outOfRange(String key, Object value, String range) {
    return new IllegalArgumentException(
        "pekko-raft.dashboard." + key + " = " + value + ": it must be " + range + ".");
  }
}
