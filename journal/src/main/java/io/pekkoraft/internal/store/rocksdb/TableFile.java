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

/**
 * The SST file behind a {@link StorageEngine.Table}, from the first key that is written until
 * RocksDB has ingested the file. Only one thread at a time may use an instance.
 */
final class TableFile {
  /**
   * The suffix of the file name. RocksDB deletes files with this suffix when it opens a database
   * for writing, so a file that a crash has left behind does not stay on disk. This matters because
   * the node must remove the bytes of deleted data from all its files, and a leftover file would
   * keep a copy.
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

  /**
   * Finishes the file and verifies its block checksums before it is copied to other databases.
   * RocksDB does not verify the data that it ingests, so a corrupt block would otherwise spread to
   * all copies of the file.
   */
  void finishAndVerify(RocksOptions options) throws RocksDBException {
    if (hasKeys && !isFinished) {
      writer.finish();
      isFinished = true;
      try (var reader = new SstFileReader(options.database)) {
        reader.open(path.toString());
        reader.verifyChecksum();
      } catch (RocksDBException e) {
        // Drop the status code, because an exception with RocksDB's code for corruption marks the
        // whole database as damaged. Only this new file is affected.
        throw new RocksDBException(e.getMessage());
      }
    }
  }

  /**
   * Finishes the file if necessary, and adds it to a database. Does nothing if no key was written,
   * because RocksDB rejects an empty table.
   */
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
