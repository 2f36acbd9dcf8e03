package io.pekkoraft.internal.core.common.settings;

/**
 * Limits for sending one snapshot to a follower.
 *
 * @param chunkBytes the maximum size of one chunk in bytes; at least 1, and smaller than the
 *     maximum frame size of the transport
 * @param windowBytes the maximum number of bytes that have been sent and that the follower has not
 *     written yet; at least {@code chunkBytes}
 * @param resendAfterHeartbeats the number of heartbeats without a reply after which the leader asks
 *     the follower how much of the snapshot it has received; at least 1
 */
public record SnapshotTransferLimits(int chunkBytes, long windowBytes, int resendAfterHeartbeats) {
  public SnapshotTransferLimits {
    if (chunkBytes < 1 || windowBytes < chunkBytes || resendAfterHeartbeats < 1) {
      throw new IllegalArgumentException(
          "Snapshot transfer: chunk-size and resend-after-heartbeats must be at least 1, and"
              + " window-size at least chunk-size, but chunk-size = "
              + chunkBytes
              + " bytes, window-size = "
              + windowBytes
              + " bytes and resend-after-heartbeats = "
              + resendAfterHeartbeats
              + ".");
    }
  }
}
