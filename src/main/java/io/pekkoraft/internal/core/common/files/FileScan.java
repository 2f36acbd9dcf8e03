package io.pekkoraft.internal.core.common.files;

import java.io.IOException;
import java.util.Optional;

/**
 * Reads files to find damage, one piece for each call, so that the scrub can pause in between. It
 * holds no file open, and may be abandoned at any point. Not thread-safe.
 */
public interface FileScan {
  /** Whether all files are read. */
  boolean hasEnded();

  /** Reads the next piece, and returns its size in bytes. Blocks. */
  int readNext() throws IOException;

  /** The last damage that it has found, and that is not repaired. */
  Optional<String> damage();
}
