package io.pekkoraft.internal.transport;

import com.typesafe.config.Config;

/**
 * The maximum sizes of messages between nodes.
 *
 * @param maxOrdinaryBytes the maximum size of an ordinary message. Artery has a separate stream for
 *     larger messages
 * @param maxBytes the maximum size of any message
 * @param maxBytesKey the name of the setting that determines {@code maxBytes}, for error messages
 */
public record FrameLimits(int maxOrdinaryBytes, int maxBytes, String maxBytesKey) {
  private static final String ARTERY = "pekko.remote.artery.";
  private static final String FRAME_SIZE_KEY = ARTERY + "advanced.maximum-frame-size";
  private static final String LARGE_DESTINATIONS_KEY = ARTERY + "large-message-destinations";
  private static final String LARGE_FRAME_SIZE_KEY = ARTERY + "advanced.maximum-large-frame-size";

  /**
   * The limits of Artery.
   *
   * @throws IllegalArgumentException when the configuration does not include {@code
   *     pekko-raft-node}
   */
  public static FrameLimits ofArtery(Config config) {
    var endpoint = "/system/" + ArteryTransport.LARGE_ENDPOINT;
    if (!config.getStringList(LARGE_DESTINATIONS_KEY).contains(endpoint)) {
      throw new IllegalArgumentException(
          LARGE_DESTINATIONS_KEY
              + " does not contain \""
              + endpoint
              + "\", so settings that Raft needs for Pekko's remoting are missing. Add include"
              + " \"pekko-raft-node\" (or \"pekko-raft-cluster\", for a Pekko Cluster) to the"
              + " application's configuration. If the application overrides this list, add the path"
              + " to the list.");
    }
    return new FrameLimits(
        bytes(config, FRAME_SIZE_KEY), bytes(config, LARGE_FRAME_SIZE_KEY), LARGE_FRAME_SIZE_KEY);
  }

  private static int bytes(Config config, String key) {
    return (int) Math.min(config.getBytes(key), Integer.MAX_VALUE);
  }

  /**
   * Checks that content of a configured size fits into a message.
   *
   * @param key the name of a setting
   * @param bytes the value of the setting, a message size
   * @throws IllegalArgumentException when a message of this size can't be sent
   */
  public void requireCapacityFor(String key, long bytes) {
    if (bytes + NodeTransport.MAX_OVERHEAD_BYTES > maxBytes) {
      throw new IllegalArgumentException(
          key
              + " = "
              + bytes
              + " bytes exceeds the maximum for messages between nodes, "
              + (maxBytes - NodeTransport.MAX_OVERHEAD_BYTES)
              + " bytes. Lower it, or raise "
              + maxBytesKey
              + ".");
    }
  }
}
