package io.pekkoraft.internal.core.raft.wal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** The ways in which a disk can lose the end of the newest segment. */
enum Loss {
  CUT,
  EMPTIED,
  DELETED,
  LAST_BLOCK_ZEROED,
  BIT_OF_LAST_BATCH;

  void inflictOn(Path directory) throws IOException {
    var newest = LogScan.requireIntact(directory).segments().newest();
    int end = (int) (newest.end() - newest.start());
    byte[] bytes = Files.readAllBytes(newest.file());
    switch (this) {
      case CUT -> bytes = Arrays.copyOf(bytes, end / 2);
      case EMPTIED, DELETED -> bytes = new byte[0];
      case LAST_BLOCK_ZEROED -> Arrays.fill(bytes, end - SegmentWriter.BLOCK_BYTES, end, (byte) 0);
      case BIT_OF_LAST_BATCH -> bytes[end - 10] ^= 1;
    }
    Files.write(newest.file(), bytes);
    if (this == DELETED) {
      Files.delete(newest.file());
    }
  }
}
