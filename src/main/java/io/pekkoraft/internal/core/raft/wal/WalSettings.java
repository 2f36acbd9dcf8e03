package io.pekkoraft.internal.core.raft.wal;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import java.nio.file.Path;

/**
 * The settings for the files of the embedded journal's write-ahead log (WAL).
 *
 * @param directory the absolute path of the directory that contains the journal's files
 * @param segmentBytes the size of a segment file, in bytes
 */
record WalSettings(Path directory, int segmentBytes) {

  WalSettings {
    directory = directory.toAbsolutePath().normalize();
  }

  /**
   * Reads the settings from the configuration.
   *
   * @param config the {@code pekko-raft} section of the configuration
   */
  static WalSettings of(Config config) {
    return new WalSettings(
        Path.of(config.getString("data-dir")), InternalLimits.of(config).node().walSegmentBytes());
  }
}
