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
 * Reads the files of a replica's RocksDB, past its cache, and compares them with the checksums that
 * RocksDB recorded when it wrote them. Damage stops the replica, as it does when a read finds it,
 * and fails the scan.
 *
 * <p>It reads the newest table first, so new tables can't keep interrupted scans from ending.
 */
final class TableScan implements FileScan {
  private static final int READ_BYTES = 256 * 1024;

  private final ReplicaFiles files;
  private final LongConsumer onVerified;
  private final Deque<StoredFile> unread = new ArrayDeque<>();
  private final CRC32C checksum = new CRC32C();
  private long offset;

  /**
   * Verifies the MANIFEST, and lists the tables. Blocks.
   *
   * @param lastTable it reads only the tables with a lower number
   * @param onVerified gets the number of each table that it has passed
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
        // A compaction may have deleted the table, which only the replica can tell from damage.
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
