package io.pekkoraft.internal.transport;

import com.typesafe.config.Config;

/**
 * The maximum number of requests in flight from one node to another. These limits exist because
 * Artery drops messages when its send queue to a node is full.
 *
 * <p>Each limit is a third of the queue's capacity, because replies and messages between peers use
 * the same queue.
 *
 * @param ordinary the limit for requests that fit an ordinary frame
 * @param large the limit for requests on the stream for large messages
 */
public record SendQueueLimits(int ordinary, int large) {
  /** No limit, for a transport that refuses messages itself when its send buffer is full. */
  public static final SendQueueLimits NONE =
      new SendQueueLimits(Integer.MAX_VALUE, Integer.MAX_VALUE);

  private static final String ADVANCED = "pekko.remote.artery.advanced.";
  public static final String ORDINARY_SETTING = ADVANCED + "outbound-message-queue-size";
  static final String LARGE_SETTING = ADVANCED + "outbound-large-message-queue-size";

  static SendQueueLimits of(Config config) {
    return new SendQueueLimits(
        oneThirdOf(config.getInt(ORDINARY_SETTING)), oneThirdOf(config.getInt(LARGE_SETTING)));
  }

  private static int oneThirdOf(int size) {
    return Math.max(1, size / 3);
  }

  public int limit(boolean isLarge) {
    return isLarge ? large : ordinary;
  }

  /** The name of Artery's setting for the capacity of the queue. */
  public static String setting(boolean isLarge) {
    return isLarge ? LARGE_SETTING : ORDINARY_SETTING;
  }
}
