package io.pekkoraft.internal.raft.wal;

import com.typesafe.config.Config;
import java.nio.file.Path;

/**
 * The settings of the WAL that concern files; {@code reference.conf} explains them.
 *
 * @param directory the absolute path of the directory that contains the journal's files
 * @param segmentBytes the size of a segment, in bytes
 */
record WalSettings(Path directory, int segmentBytes) {
  private static final int MIN_SEGMENT_BYTES = 64 * 1024;
  private static final int MAX_SEGMENT_BYTES = 1024 * 1024 * 1024;

  WalSettings {
    directory = directory.toAbsolutePath().normalize();
  }

  /**
   * Reads the settings.
   *
   * @param config the section {@code pekko-raft}
   * @throws IllegalArgumentException if {@code segment-size} is not between 64 KiB and 1 GiB
   */
  static WalSettings of(Config config) {
    long segmentBytes = config.getBytes("wal.segment-size");
    if (segmentBytes < MIN_SEGMENT_BYTES || segmentBytes > MAX_SEGMENT_BYTES) {
      throw new IllegalArgumentException(
          "pekko-raft.wal.segment-size = "
              + segmentBytes
              + " bytes: it must be from 64 KiB to 1 GiB.");
    }
    return new WalSettings(Path.of(config.getString("data-dir")), (int) segmentBytes);
  }
}
