package io.pekkoraft.internal.core.raft.wal;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import java.nio.file.Path;

/**
 * The settings for the write-ahead log (WAL) of the embedded journal. That journal is the Pekko
 * Persistence plugin in which Raft peers store their terms, votes and log entries by default.
 *
 * @param directory the absolute path of the directory that contains the journal's files
 * @param segmentBytes the size of a segment, in bytes. Segments are the files into which the WAL is
 *     split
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
