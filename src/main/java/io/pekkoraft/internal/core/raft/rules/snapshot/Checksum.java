package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.zip.CRC32C;

/**
 * An incrementally computed CRC-32C checksum. It detects accidental corruption, but not deliberate
 * tampering.
 */
public final class Checksum {
  private final CRC32C crc = new CRC32C();

  public static int of(Bytes content) {
    return new Checksum().add(content.array(), content.offset(), content.size()).value();
  }

  public Checksum add(byte[] array, int offset, int size) {
    crc.update(array, offset, size);
    return this;
  }

  /** The checksum of all bytes that were added so far. */
  public int value() {
    return (int) crc.getValue();
  }
}
