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

/** The configuration of RocksDB, and the native objects that it consists of. */
final class RocksOptions implements AutoCloseable {
  private static final long MIB = 1 << 20;

  /** The size that the files of the store aim at. */
  private static final long FILE_BYTES = 32 * MIB;

  /** RocksDB starts a new MANIFEST once it has this size, and has grown by so many percent. */
  private static final long MANIFEST_BYTES = 4 * MIB;

  private static final int MANIFEST_GROWTH_PERCENT = 500;

  /** The newest first, so that each is closed before those that it refers to. */
  private final Deque<AbstractNativeReference> owned = new ArrayDeque<>();

  private final SharedMemory memory;
  private final boolean isWritable;
  private SharedMemory.Share share;

  final Options database;

  /** Raft's log has each batch until a flush, so RocksDB needs no log of its own. */
  final WriteOptions write = own(new WriteOptions()).setDisableWAL(true);

  final FlushOptions flush = own(new FlushOptions()).setWaitForFlush(true).setAllowWriteStall(true);
  final EnvOptions files =
      own(new EnvOptions()).setBytesPerSync(MIB).setUseMmapWrites(false).setAllowFallocate(false);
  final IngestExternalFileOptions move = own(new IngestExternalFileOptions()).setMoveFiles(true);
  final IngestExternalFileOptions copy = own(new IngestExternalFileOptions());
  final CompactRangeOptions compact =
      own(new CompactRangeOptions()).setExclusiveManualCompaction(false).setCanceled(false);

  /**
   * Also rewrites the last level, where a value stays that a read handle needed at its last
   * compaction.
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
            // A newer RocksDB may have defaults that the previous release can't read.
            .setFormatVersion(7)
            .setChecksumType(ChecksumType.kXXH3)
            .setBlockCache(memory.cache)
            .setBlockSize(8 * 1024)
            .setFilterPolicy(own(new BloomFilter(10)))
            // Indexes and filters grow with the data, so they are cached in small parts as well.
            .setCacheIndexAndFilterBlocks(true)
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true)
            .setPinTopLevelIndexAndFilter(true);
    // Block checksums leave parts of a table out. Java has no setter for checksums of whole files.
    var checksums = new Properties();
    checksums.setProperty("file_checksum_gen_factory", "FileChecksumGenCrc32cFactory");
    // Each insert searches from the last one with the same key space, kind of key, and slice.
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
            // An idle database is charged one block, which is 1 MiB by default.
            .setArenaBlockSize(64 * 1024)
            .setMaxWriteBufferNumber(3)
            // RocksDB does not use the hints for concurrent inserts.
            .setAllowConcurrentMemtableWrite(false)
            // A Bloom filter spares lookups of older keys the search of the write buffers.
            .setMemtableWholeKeyFiltering(true)
            .setMemtablePrefixBloomSizeRatio(0.02)
            .setMaxBackgroundJobs(Math.max(2, Runtime.getRuntime().availableProcessors() / 2))
            // Snapshots flush small files; more of them share the cost of one merge.
            .setLevel0FileNumCompactionTrigger(8)
            .setTargetFileSizeBase(FILE_BYTES)
            // A compaction must fit into the reserve of a disk that is nearly full.
            .setMaxBytesForLevelBase(4 * FILE_BYTES)
            .setMaxCompactionBytes(8 * FILE_BYTES)
            .setAllowFAllocate(false)
            // The journal shares the disk; one large sync would delay its small ones.
            .setBytesPerSync(MIB)
            // The time to open the store must not grow with the number of its files.
            .setMaxOpenFiles(share.openFiles())
            // Each shard keeps at least one table open.
            .setTableCacheNumshardbits(4)
            .setSkipStatsUpdateOnDbOpen(true)
            .setMaxManifestFileSize(MANIFEST_BYTES)
            // The level INFO logs keys, which no erasure would remove.
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
            .setMaxLogFileSize(MIB)
            .setKeepLogFileNum(3)
            .setStatsDumpPeriodSec(0);
  }

  /** Follows the number of databases on the node. For one thread at a time. */
  void adaptShare(RocksDB db) throws RocksDBException {
    var current = memory.share();
    if (!current.equals(share)) {
      db.setOptions(
          MutableColumnFamilyOptions.builder().setWriteBufferSize(current.bufferBytes()).build());
      db.setDBOptions(MutableDBOptions.builder().setMaxOpenFiles(current.openFiles()).build());
      share = current;
    }
  }

  /** Makes each flush start a new MANIFEST. That lists all tables, so it is too costly to keep. */
  static MutableDBOptions shortestManifest() {
    return manifestLimit(1, 0);
  }

  static MutableDBOptions usualManifest() {
    return manifestLimit(MANIFEST_BYTES, MANIFEST_GROWTH_PERCENT);
  }

  /** RocksDB can change these options while it runs, but RocksJava's builder lacks their names. */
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
