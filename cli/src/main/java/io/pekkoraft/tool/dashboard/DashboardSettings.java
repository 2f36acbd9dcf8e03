package io.pekkoraft.tool.dashboard;

import java.time.Duration;

/**
 * The intervals and limits of the dashboard, the demo's web page that shows a Raft group. Only
 * tests use values other than {@link #DEFAULT}.
 *
 * @param frameInterval the time between two frames. A frame is an update with the states of the
 *     peers
 * @param messagesInterval the time between two samples of the messages that the peers have sent
 * @param maxMessages the maximum number of messages of each kind in one sample
 * @param logEntries the number of entries that are shown from the end of each log
 * @param maxPages the maximum number of browser pages that can be connected at the same time
 * @param pageBuffer the number of updates that fit into the buffer of each page
 * @param pageTimeout the time after which a page that has stopped reading is disconnected
 * @param keptEvents the number of recent Raft events, such as role changes, that are kept for pages
 *     that connect or reconnect later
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
