package io.pekkoraft.internal.store.rocksdb;

import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * A file of a database, as RocksDB has written it.
 *
 * @param size in bytes
 * @param checksum the CRC-32C of the whole file
 */
public record StoredFile(String name, long size, int checksum) {
  private static final Pattern NAME = Pattern.compile("CURRENT|MANIFEST-\\d+|\\d+\\.sst");

  /** The name may come from a backup or another node, and must not lead out of its directory. */
  public StoredFile {
    if (!NAME.matcher(name).matches() || size < 0) {
      throw new IllegalArgumentException(
          "A database has no file [" + name + "] of " + size + " bytes.");
    }
  }

  public static StoredFile of(String name, byte[] content) {
    var crc = new CRC32C();
    crc.update(content);
    return new StoredFile(name, content.length, (int) crc.getValue());
  }
}
