package io.pekkoraft.internal.core.common.files;

import java.io.IOException;
import java.util.Optional;

/**
 * An incremental scan that reads a set of files to detect corruption. The scrub, a background job
 * that verifies stored data, uses it for files such as write-ahead log segments and snapshots.
 *
 * <p>Each call of {@link #readNext} advances the scan by one chunk, so that the scrub can pause
 * between calls. A scan keeps no file open between calls, so it may be abandoned at any point. Not
 * thread-safe.
 */
public interface FileScan {
  /** Returns true if all files have been read. */
  boolean hasEnded();

  /** Reads the next chunk, and returns its size in bytes. This method blocks. */
  int readNext() throws IOException;

  /**
   * Returns a description of the most recent corruption that this scan has found and that has not
   * been repaired, or empty if there is no such corruption. An implementation may instead report
   * corruption by throwing from {@link #readNext}.
   */
  Optional<String> damage();
}
