package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.rocksdb.NativeLibrary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * A set of sorted key-value tables in a private RocksDB database. An import (a migration from
 * another journal) keeps its working data in these tables, so that its heap usage does not grow
 * with the size of the journal.
 *
 * <p>An import uses two instances. A durable instance holds the {@link ImportLog}, which records
 * what has been copied. A temporary instance holds the data that is rebuilt each time the import
 * runs, such as the {@link ImportPlan}. This class is thread-safe.
 */
public final class DiskTables implements AutoCloseable {
  private static final int PAGE_BYTES = 256 << 10;

  static {
    NativeLibrary.load();
  }

  private final Path directory;
  private final BloomFilter filter = new BloomFilter();
  private final Options options =
      new Options()
          .setCreateIfMissing(true)
          .setAvoidFlushDuringShutdown(true)
          .setCompressionType(CompressionType.LZ4_COMPRESSION)
          .setTableFormatConfig(new BlockBasedTableConfig().setFilterPolicy(filter));
  private final WriteOptions writes = new WriteOptions();
  private final RocksDB database;

  /**
   * Prevents the database from being closed while it is in use, because a call on a closed RocksDB
   * instance would crash the JVM. Each access holds the read lock, and {@link #close} holds the
   * write lock.
   */
  private final ReentrantReadWriteLock closing = new ReentrantReadWriteLock();

  public record Entry(byte[] key, byte[] value) {}

  private interface Access<R> {
    R run() throws RocksDBException;
  }

  private interface Change {
    void run() throws RocksDBException;
  }

  /**
   * Opens the database in the given directory, and creates it if necessary.
   *
   * @param isTemporary if true, the database starts empty, is written without a write-ahead log,
   *     and is deleted when it is closed
   */
  DiskTables(Path directory, boolean isTemporary) {
    this.directory = directory;
    writes.setDisableWAL(isTemporary);
    try {
      deleteIfTemporary();
      DataDirectory.create(directory);
      DataDirectory.makePrivate(directory);
      this.database = RocksDB.open(options, directory.toString());
    } catch (IOException | RocksDBException e) {
      throw failure(e);
    }
  }

  /**
   * Encodes a composite key. Keys sort by the length of the text in UTF-8, then by the bytes of the
   * text, and then by each of the signed numbers. {@link #textOf} and {@link #numberOf} decode the
   * components.
   */
  public static byte[] key(String text, long... numbers) {
    var bytes = RecordOutput.utf8(text);
    var key = ByteBuffer.allocate(Integer.BYTES + bytes.length + Long.BYTES * numbers.length);
    key.putInt(bytes.length).put(bytes);
    for (var number : numbers) {
      key.putLong(number ^ Long.MIN_VALUE);
    }
    return key.array();
  }

  public static String textOf(byte[] key) {
    return new String(key, Integer.BYTES, ByteBuffer.wrap(key).getInt(), StandardCharsets.UTF_8);
  }

  public static long numberOf(byte[] key, int index) {
    var buffer = ByteBuffer.wrap(key);
    return buffer.getLong(Integer.BYTES + buffer.getInt() + Long.BYTES * index) ^ Long.MIN_VALUE;
  }

  Table table(String name) {
    return new Table(name);
  }

  /** One named table in the database. Its keys are sorted by comparing them as unsigned bytes. */
  public final class Table {
    private final byte[] prefix;
    private final byte[] end;

    private Table(String name) {
      this.prefix = RecordOutput.utf8(name + "\0");
      this.end = RecordOutput.utf8(name + "\1");
    }

    public void put(byte[] key, byte[] value) {
      change(() -> database.put(writes, stored(key), value));
    }

    /**
     * Stores all entries with a single write to the file system, instead of one write for each
     * entry.
     */
    void putAll(List<Entry> entries) {
      change(() -> {
        try (var batch = new WriteBatch()) {
          for (var entry : entries) {
            batch.put(stored(entry.key), entry.value);
          }
          database.write(writes, batch);
        }
      });
    }

    public void delete(byte[] key) {
      change(() -> database.delete(writes, stored(key)));
    }

    public Optional<byte[]> get(byte[] key) {
      return Optional.ofNullable(access(() -> database.get(stored(key))));
    }

    /**
     * Returns true if the table contains the key. For a key that is absent, this method is faster
     * than {@link #get}.
     */
    public boolean contains(byte[] key) {
      return access(() -> database.keyMayExist(stored(key), null)) && get(key).isPresent();
    }

    /**
     * Returns all entries in key order. The stream loads one page at a time, and does not need to
     * be closed.
     */
    public Stream<Entry> entries() {
      return between(prefix, end);
    }

    public Stream<Entry> entries(byte[] from, byte[] toExclusive) {
      return between(stored(from), stored(toExclusive));
    }

    private Stream<Entry> between(byte[] from, byte[] to) {
      return Paging.stream(
          access(() -> page(from, to)),
          last -> access(() -> page(stored(Arrays.copyOf(last.key, last.key.length + 1)), to)));
    }

    private List<Entry> page(byte[] from, byte[] to) throws RocksDBException {
      var page = new ArrayList<Entry>();
      var bytes = 0;
      try (var cursor = database.newIterator()) {
        for (cursor.seek(from); cursor.isValid() && bytes < PAGE_BYTES; cursor.next()) {
          var key = cursor.key();
          if (Arrays.compareUnsigned(key, to) >= 0) {
            break;
          }
          var value = cursor.value();
          page.add(new Entry(Arrays.copyOfRange(key, prefix.length, key.length), value));
          bytes += key.length + value.length;
        }
        cursor.status();
      }
      return page;
    }

    private byte[] stored(byte[] key) {
      return ByteBuffer.allocate(prefix.length + key.length).put(prefix).put(key).array();
    }
  }

  /** Syncs the write-ahead log, so that all changes made so far survive a power loss. */
  void sync() {
    change(database::syncWal);
  }

  private void change(Change change) {
    access(() -> {
      change.run();
      return this;
    });
  }

  private <R> R access(Access<R> access) {
    closing.readLock().lock();
    try {
      CopyFailures.require(database.isOwningHandle(), "The run has ended.");
      return access.run();
    } catch (RocksDBException e) {
      throw failure(e);
    } finally {
      closing.readLock().unlock();
    }
  }

  private IllegalStateException failure(Exception cause) {
    return new IllegalStateException(
        "["
            + directory
            + "] can't be used: "
            + cause.getMessage()
            + ". If it is damaged, delete it to copy everything again.",
        cause);
  }

  private void deleteIfTemporary() throws IOException {
    if (writes.disableWAL()) {
      DataDirectory.deleteTree(directory);
    }
  }

  @Override
  public void close() {
    closing.writeLock().lock();
    try (filter;
        options;
        writes) {
      database.close();
      deleteIfTemporary();
    } catch (IOException e) {
      throw failure(e);
    } finally {
      closing.writeLock().unlock();
    }
  }
}
