package metadata;

import io.pekkoraft.DiskStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** A {@link DiskStore} on RocksDB. It suits any state machine, so you can copy it unchanged. */
public final class RocksStore implements DiskStore {
  static {
    RocksDB.loadLibrary();
  }

  /** The cache is outside the heap, and is shared by all stores of the process. */
  private static final long CACHE_BYTES = 128 << 20;

  private static final Options OPTIONS =
      new Options()
          .setCreateIfMissing(true)
          // Each change looks up the former value. The filters skip the tables that lack its key.
          .setTableFormatConfig(
              new BlockBasedTableConfig()
                  .setFilterPolicy(new BloomFilter())
                  .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash)
                  .setBlockCache(new LRUCache(CACHE_BYTES)))
          .setMemtableWholeKeyFiltering(true)
          .setMemtablePrefixBloomSizeRatio(0.02)
          .setCompressionType(CompressionType.NO_COMPRESSION)
          // Compactions need not rewrite large values, such as the stored notifications.
          .setEnableBlobFiles(true)
          .setMinBlobSize(16 * 1024)
          .setEnableBlobGarbageCollection(true)
          .setBlobGarbageCollectionForceThreshold(0.5);

  private final RocksDB db;

  public RocksStore(Path directory) throws RocksDBException {
    db = RocksDB.open(OPTIONS, directory.toString());
  }

  @Override
  public View view() {
    var snapshot = db.getSnapshot();
    var options = new ReadOptions().setSnapshot(snapshot);
    return new View() {
      @Override
      public byte @Nullable [] get(byte[] key) throws RocksDBException {
        return db.get(options, key);
      }

      @Override
      public void scan(byte[] from, BiPredicate<byte[], byte[]> visitor) throws RocksDBException {
        try (var entries = db.newIterator(options)) {
          entries.seek(from);
          while (entries.isValid() && visitor.test(entries.key(), entries.value())) {
            entries.next();
          }
          entries.status(); // Throws if the scan has ended because of an error.
        }
      }

      @Override
      public void close() {
        options.close();
        db.releaseSnapshot(snapshot);
      }
    };
  }

  @Override
  public void write(List<Map.Entry<byte[], byte @Nullable []>> changes) throws RocksDBException {
    try (var batch = new WriteBatch();
        var options = new WriteOptions()) {
      for (var change : changes) {
        if (change.getValue() == null) {
          batch.delete(change.getKey());
        } else {
          batch.put(change.getKey(), change.getValue());
        }
      }
      db.write(options, batch);
    }
  }

  @Override
  public void sync() throws RocksDBException {
    db.syncWal();
  }

  @Override
  public void close() throws RocksDBException {
    db.closeE();
  }
}
