package io.pekkoraft.internal.store.rocksdb;

import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Describes one file of a RocksDB database, so that the file can be verified on disk or after it
 * has been copied to another node or a backup.
 *
 * @param name the name of the file within the database's directory
 * @param size the size of the file in bytes
 * @param checksum the CRC-32C of the whole file
 */
public record StoredFile(String name, long size, int checksum) {
  private static final Pattern NAME = Pattern.compile("CURRENT|MANIFEST-\\d+|\\d+\\.sst");

  /**
   * Accepts only the file names that RocksDB uses. The name may come from a backup or from another
   * node, and must not refer to a path outside the database's directory.
   */
  public StoredFile {
    if (!NAME.matcher(name).matches() || size < 0) {
      throw new IllegalArgumentException(
          "The name or size of a database file is invalid: [" + name + "] of " + size + " bytes.");
    }
  }

  public static StoredFile of(String name, byte[] content) {
    var crc = new CRC32C();
    crc.update(content);
    return new StoredFile(name, content.length, (int) crc.getValue());
  }
}
