package io.pekkoraft.internal.store.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileWriter;

/** The file of a {@link StorageEngine.Table}, until RocksDB owns it. For one thread at a time. */
final class TableFile {
  /**
   * RocksDB deletes files with this suffix when it opens. No erasure would reach what a crash has
   * left under another name.
   */
  private static final String SUFFIX = ".trash";

  private final Path path;
  private final SstFileWriter writer;
  private boolean hasKeys;
  private boolean isFinished;

  TableFile(Path directory, long number, RocksOptions options) {
    this.path = directory.resolve("incoming-" + number + SUFFIX);
    this.writer = new SstFileWriter(options.files, options.database);
  }

  void put(byte[] key, byte[] value) throws RocksDBException {
    if (!hasKeys) {
      writer.open(path.toString());
      hasKeys = true;
    }
    writer.put(key, value);
  }

  /** An ingestion checks no data, so one bad block would otherwise reach all copies of the file. */
  void finishAndVerify(RocksOptions options) throws RocksDBException {
    if (hasKeys && !isFinished) {
      writer.finish();
      isFinished = true;
      try (var reader = new SstFileReader(options.database)) {
        reader.open(path.toString());
        reader.verifyChecksum();
      } catch (RocksDBException e) {
        throw new RocksDBException(e.getMessage()); // Without its status: the store is not damaged.
      }
    }
  }

  /** Does nothing without keys, because RocksDB refuses an empty table. */
  void ingestInto(RocksDB db, IngestExternalFileOptions how) throws RocksDBException {
    if (hasKeys) {
      if (!isFinished) {
        writer.finish();
      }
      db.ingestExternalFile(List.of(path.toString()), how);
    }
  }

  void delete() throws IOException {
    writer.close();
    Files.deleteIfExists(path);
  }
}
