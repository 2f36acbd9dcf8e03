package io.pekkoraft.internal.eventstore.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/** The file of a {@link StorageEngine.Table}, until RocksDB owns it. For one thread at a time. */
final class TableFile {
  private static final String PREFIX = "incoming-";

  private final Path path;
  private final SstFileWriter writer;
  private boolean hasKeys;
  private boolean isFinished;

  TableFile(Path directory, long number, RocksOptions options) {
    this.path = directory.resolve(PREFIX + number + ".tmp");
    this.writer = new SstFileWriter(options.files, options.database);
  }

  /** RocksDB does not know these files, so no erasure would reach those of an earlier run. */
  static void deleteAllIn(Path directory) throws IOException {
    try (var files = Files.newDirectoryStream(directory, PREFIX + "*")) {
      for (var file : files) {
        Files.delete(file);
      }
    }
  }

  void put(byte[] key, byte[] value) throws RocksDBException {
    if (!hasKeys) {
      writer.open(path.toString());
      hasKeys = true;
    }
    writer.put(key, value);
  }

  /** Does nothing without keys, because RocksDB refuses an empty table. */
  void ingestInto(RocksDB db, IngestExternalFileOptions how) throws RocksDBException {
    if (hasKeys) {
      if (!isFinished) {
        writer.finish();
        isFinished = true;
      }
      db.ingestExternalFile(List.of(path.toString()), how);
    }
  }

  void delete() throws IOException {
    writer.close();
    Files.deleteIfExists(path);
  }
}
