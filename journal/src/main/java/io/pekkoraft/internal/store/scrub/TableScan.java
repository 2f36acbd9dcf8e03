package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.files.FileScan;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.replica.ReplicaFiles;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * Verifies the tables (SST files) of one replica's RocksDB database for the {@link Scrub}. The scan
 * reads each table, bypassing RocksDB's cache, and compares its checksum with the checksum that
 * RocksDB recorded when it wrote the table.
 *
 * <p>A corrupt table stops the replica, just as if an ordinary read had found the corruption, and
 * makes the scan throw. {@link #damage} is therefore always empty.
 *
 * <p>The tables are read from newest to oldest, and a resumed scan continues with the tables that
 * are older than the last verified one. It therefore normally ignores tables that were written in
 * the meantime, which could otherwise prevent it from ever finishing.
 */
final class TableScan implements FileScan {
  private static final int READ_BYTES = 256 * 1024;

  private final ReplicaFiles files;
  private final LongConsumer onVerified;
  private final Deque<StoredFile> unread = new ArrayDeque<>();
  private final CRC32C checksum = new CRC32C();
  private long offset;

  /**
   * Verifies RocksDB's MANIFEST file, and lists the tables to read. This constructor blocks.
   *
   * @param lastTable only tables with a lower file number are read
   * @param onVerified called with the file number of each table that the scan has finished with
   */
  TableScan(Replica replica, long lastTable, LongConsumer onVerified) {
    this.files = replica.files();
    this.onVerified = onVerified;
    files.verifyManifest();
    files.tables().stream()
        .filter(table -> numberOf(table) < lastTable)
        .sorted(Comparator.comparingLong(TableScan::numberOf).reversed())
        .forEach(unread::add);
  }

  private static long numberOf(StoredFile table) {
    return Long.parseLong(table.name().replaceAll("\\D", ""));
  }

  @Override
  public boolean hasEnded() {
    return unread.isEmpty();
  }

  @Override
  public int readNext() {
    var table = unread.element();
    var piece = read(table);
    checksum.update(piece.buffer());
    offset += piece.size();
    if (piece.size() < READ_BYTES) {
      if (offset != table.size() || (int) checksum.getValue() != table.checksum()) {
        // Let the replica's database verify the table. The mismatch may only mean that a compaction
        // has deleted the table, and only the database can distinguish that from corruption.
        files.verify(table);
      }
      onVerified.accept(numberOf(unread.remove()));
      checksum.reset();
      offset = 0;
    }
    return piece.size();
  }

  private Bytes read(StoredFile table) {
    try {
      return files.readTable(table.name(), offset, READ_BYTES);
    } catch (StoreException deletedOrUnreadable) {
      return Bytes.EMPTY;
    }
  }

  @Override
  public Optional<String> damage() {
    return Optional.empty();
  }
}
