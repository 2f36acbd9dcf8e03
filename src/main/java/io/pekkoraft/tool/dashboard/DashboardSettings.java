package io.pekkoraft.tool.dashboard;

import java.time.Duration;

/**
 * The intervals and limits of the dashboard. Only tests use others than {@link #DEFAULT}.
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
  static final DashboardSettings DEFAULT =
      new DashboardSettings(
          Duration.ofMillis(250),
          Duration.ofMillis(100),
          6,
          40,
          32,
          64,
          Duration.ofSeconds(20),
          400);
}
