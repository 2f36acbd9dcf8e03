package io.pekkoraft.internal.core.raft.wal;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import java.nio.file.Path;

/**
 * The settings of the WAL that concern files.
 *
 * @param directory the absolute path of the directory that contains the journal's files
 * @param segmentBytes the size of a segment, in bytes
 */
record WalSettings(Path directory, int segmentBytes) {

  WalSettings {
    directory = directory.toAbsolutePath().normalize();
  }

  /**
   * Reads the settings.
   *
   * @param config the section {@code pekko-raft}
   */
  static WalSettings of(Config config) {
    return new WalSettings(
        Path.of(config.getString("data-dir")), InternalLimits.of(config).node().walSegmentBytes());
  }
}
