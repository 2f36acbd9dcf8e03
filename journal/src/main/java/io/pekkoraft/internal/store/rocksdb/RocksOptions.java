package io.pekkoraft.internal.store.rocksdb;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Properties;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ChecksumType;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.EnvOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * The RocksDB configuration for the database of one replica, as used by {@link RocksEngine}.
 *
 * <p>This class creates native objects, whose memory must be freed explicitly. It owns these
 * objects and frees them in {@link #close}, which must be called after the database has been
 * closed. In RocksDB's terms, a <em>table</em> is an SST file, and the <em>MANIFEST</em> is the log
 * that records which tables belong to the database.
 */
final class RocksOptions implements AutoCloseable {
  private static final long MIB = 1 << 20;

  /** The target size of a table file. */
  private static final long FILE_BYTES = 32 * MIB;

  /**
   * RocksDB starts a new MANIFEST once the current MANIFEST has reached this size and has also
   * grown by {@link #MANIFEST_GROWTH_PERCENT} of its initial size.
   */
  private static final long MANIFEST_BYTES = 4 * MIB;

  private static final int MANIFEST_GROWTH_PERCENT = 500;

  /**
   * The native objects to close. The newest object comes first, so that each object is closed
   * before the objects that it refers to.
   */
  private final Deque<AbstractNativeReference> owned = new ArrayDeque<>();

  private final SharedMemory memory;
  private final boolean isWritable;
  private SharedMemory.Share share;

  final Options database;

  /**
   * The options for writes. RocksDB's own write-ahead log is disabled, because the Raft log keeps
   * each replicated write until the database has flushed it.
   */
  final WriteOptions write = own(new WriteOptions()).setDisableWAL(true);

  final FlushOptions flush = own(new FlushOptions()).setWaitForFlush(true).setAllowWriteStall(true);
  final EnvOptions files =
      own(new EnvOptions()).setBytesPerSync(MIB).setUseMmapWrites(false).setAllowFallocate(false);
  final IngestExternalFileOptions move = own(new IngestExternalFileOptions()).setMoveFiles(true);
  final IngestExternalFileOptions copy = own(new IngestExternalFileOptions());
  final CompactRangeOptions compact =
      own(new CompactRangeOptions()).setExclusiveManualCompaction(false).setCanceled(false);

  /**
   * The options for a compaction that also rewrites the last level. This is needed to erase a
   * deleted value that has remained in that level, because an open RocksDB snapshot still needed
   * the value during an earlier compaction.
   */
  final CompactRangeOptions rewrite =
      own(new CompactRangeOptions())
          .setExclusiveManualCompaction(false)
          .setCanceled(false)
          .setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForce);

  RocksOptions(SharedMemory memory, boolean isWritable) {
    this.memory = memory;
    this.isWritable = isWritable;
    if (isWritable) {
      memory.opened();
    }
    this.share = memory.share();
    var tables =
        new BlockBasedTableConfig()
            // Set the table format and the checksum type explicitly, because a newer RocksDB may
            // have defaults that the previous release of this library cannot read.
            .setFormatVersion(7)
            .setChecksumType(ChecksumType.kXXH3)
            .setBlockCache(memory.cache)
            .setBlockSize(8 * 1024)
            .setFilterPolicy(own(new BloomFilter(10)))
            // Partition the indexes and filters and keep them in the block cache, because they grow
            // with the data.
            .setCacheIndexAndFilterBlocks(true)
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true)
            .setPinTopLevelIndexAndFilter(true);
    // Enable checksums of whole files, because block checksums do not cover every part of a table.
    // RocksJava has no setter for this option, so it is passed as a property.
    var checksums = new Properties();
    checksums.setProperty("file_checksum_gen_factory", "FileChecksumGenCrc32cFactory");
    // Enable insert hints, which make inserts into the write buffer faster: each insert starts its
    // search at the previous insert with the same first four bytes. In the keys of an entity, these
    // bytes identify the section of the database (its StorageEngine.KeySpace), the kind of key, and
    // the Pekko slice of the entity.
    var hints = new Properties();
    hints.setProperty("memtable_insert_with_hint_prefix_extractor", "rocksdb.CappedPrefix.4");
    database =
        own(new Options(
                own(DBOptions.getDBOptionsFromProps(checksums)),
                own(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(hints))))
            .setCreateIfMissing(isWritable)
            .setTableFormatConfig(tables)
            .setCompressionType(CompressionType.LZ4_COMPRESSION)
            .setWriteBufferManager(memory.buffers)
            .setWriteBufferSize(share.bufferBytes())
            // Use small arena blocks, because even an idle database allocates one block, which
            // counts toward the memory limit that all databases of the node share. The default
            // block size is up to 1 MiB.
            .setArenaBlockSize(64 * 1024)
            .setMaxWriteBufferNumber(3)
            // Disable concurrent inserts, because RocksDB does not use the insert hints for them.
            .setAllowConcurrentMemtableWrite(false)
            // Give each write buffer a Bloom filter, so that a lookup can usually skip a buffer
            // that does not contain the key.
            .setMemtableWholeKeyFiltering(true)
            .setMemtablePrefixBloomSizeRatio(0.02)
            .setMaxBackgroundJobs(Math.max(2, Runtime.getRuntime().availableProcessors() / 2))
            // Let 8 files accumulate in level 0. The database is flushed for each Raft snapshot,
            // which normally creates a small file, and this way more of these files share the cost
            // of one compaction.
            .setLevel0FileNumCompactionTrigger(8)
            .setTargetFileSizeBase(FILE_BYTES)
            // Limit the size of a compaction, because on a nearly full disk its output must fit
            // into the space that the setting min-free-space keeps free.
            .setMaxBytesForLevelBase(4 * FILE_BYTES)
            .setMaxCompactionBytes(8 * FILE_BYTES)
            .setAllowFAllocate(false)
            // Sync files incrementally. The Raft write-ahead log shares the disk, and one large
            // sync would delay its small syncs.
            .setBytesPerSync(MIB)
            // Limit the number of open files, so that the time to open the database does not grow
            // with the number of its files.
            .setMaxOpenFiles(share.openFiles())
            // Use only 16 shards for the table cache, because each shard keeps at least one table
            // open, so more shards could exceed the limit on open files.
            .setTableCacheNumshardbits(4)
            .setSkipStatsUpdateOnDbOpen(true)
            .setMaxManifestFileSize(MANIFEST_BYTES)
            // Log only warnings and errors. At level INFO, RocksDB writes keys to its log file. A
            // key can contain application data, which would remain in that file after the key has
            // been deleted from the database.
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
            .setMaxLogFileSize(MIB)
            .setKeepLogFileNum(3)
            .setStatsDumpPeriodSec(0);
  }

  /**
   * Applies the current {@link SharedMemory.Share}, which is this database's part of the node's
   * write buffers and open files, if the share has changed because the node has opened or closed
   * other databases. Only one thread at a time may call this method.
   */
  void adaptShare(RocksDB db) throws RocksDBException {
    var current = memory.share();
    if (!current.equals(share)) {
      db.setOptions(
          MutableColumnFamilyOptions.builder().setWriteBufferSize(current.bufferBytes()).build());
      db.setDBOptions(MutableDBOptions.builder().setMaxOpenFiles(current.openFiles()).build());
      share = current;
    }
  }

  /**
   * Returns options that make each flush start a new MANIFEST. They are used to erase deleted keys
   * from disk: the old MANIFEST records the first and last key of each table, even of tables that
   * no longer exist. A new MANIFEST lists all current tables, so these options are too costly to
   * keep. The caller restores {@link #usualManifest} afterward.
   */
  static MutableDBOptions shortestManifest() {
    return manifestLimit(1, 0);
  }

  static MutableDBOptions usualManifest() {
    return manifestLimit(MANIFEST_BYTES, MANIFEST_GROWTH_PERCENT);
  }

  /**
   * Returns options that set the size at which RocksDB starts a new MANIFEST. RocksDB can change
   * these options at run time, but RocksJava's builder does not support them, so this method uses
   * reflection.
   */
  private static MutableDBOptions manifestLimit(long bytes, int growthPercent) {
    try {
      var constructor =
          MutableDBOptions.class.getDeclaredConstructor(String[].class, String[].class);
      constructor.setAccessible(true);
      return constructor.newInstance(
          new String[] {"max_manifest_file_size", "max_manifest_space_amp_pct"},
          new String[] {Long.toString(bytes), Integer.toString(growthPercent)});
    } catch (ReflectiveOperationException e) {
      throw new StorageEngine.Failure(
          "An erasure can't replace the MANIFEST with this version of RocksDB. Use"
              + " org.rocksdb:rocksdbjni:"
              + RocksDbDependency.TESTED_VERSION
              + ".",
          e);
    }
  }

  private <T extends AbstractNativeReference> T own(T object) {
    owned.push(object);
    return object;
  }

  @Override
  public void close() {
    owned.forEach(AbstractNativeReference::close);
    if (isWritable) {
      memory.closed();
    }
  }
}
