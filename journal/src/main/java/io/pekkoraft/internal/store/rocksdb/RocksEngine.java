package io.pekkoraft.internal.store.rocksdb;

import io.pekkoraft.internal.store.rocksdb.EmptyRanges.Age;
import io.pekkoraft.internal.store.rocksdb.EmptyRanges.Span;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.TableProperties;
import org.rocksdb.WriteBatch;

/**
 * The RocksDB implementation of {@link StorageEngine}, which holds the database of one replica.
 *
 * <p>Each stored key starts with one byte that identifies its key space. All key spaces share one
 * column family, because RocksDB runs without a write-ahead log here, and a write that spanned
 * several column families would then not be atomic in a crash.
 *
 * <p>Lock order: {@link #usage} first, then the monitor of a {@link RocksTable} or of the {@link
 * RocksFiles}. The visitor of a scan runs under the read lock, so it must not wait for any lock
 * that other threads hold while they call the engine.
 */
final class RocksEngine implements StorageEngine {
  private static final byte[] FIRST = new byte[0];
  private static final Comparator<String> BY_NUMBER =
      Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

  private final LocalFiles disk;
  private final Path directory;
  private final RocksOptions options;
  private final RocksDB db;
  private final RocksFiles files;

  /**
   * Prevents the database from being closed while it is in use. Each operation on the open database
   * holds the read lock and {@link #close} acquires the write lock, because a call on a closed
   * database would crash the JVM.
   */
  private final ReadWriteLock usage = new ReentrantReadWriteLock();

  /** The read handles that are open. */
  private final Set<RocksHandle> handles = ConcurrentHashMap.newKeySet();

  /**
   * The ranges of {@link KeySpace#DATA} that are known to contain only deleted keys, which {@code
   * scanChanging} skips.
   */
  private final EmptyRanges emptyRanges = new EmptyRanges();

  private final Set<RocksTable> tables = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastTable = new AtomicLong();
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private boolean closed;

  RocksEngine(LocalFiles disk, Path directory, boolean isWritable) {
    this.disk = disk;
    this.directory = directory;
    this.files = new RocksFiles(directory, isWritable);
    this.options = disk.newOptions(isWritable);
    try {
      // Check the files before RocksDB opens the database, because with a corrupt MANIFEST, RocksDB
      // could delete intact table files.
      files.checkBeforeOpening();
      this.db =
          isWritable
              ? RocksDB.open(options.database, directory.toString())
              : RocksDB.openReadOnly(options.database, directory.toString());
    } catch (IOException | RocksDBException | Failure e) {
      options.close();
      throw files.failure(e);
    }
  }

  private interface Call<T> {
    T run() throws RocksDBException;
  }

  private interface Action {
    void run() throws RocksDBException;
  }

  /**
   * Runs a call into RocksDB under the read lock, and converts its exceptions. Operations on the
   * database go through this method, so that they fail once the database has been closed or is
   * known to be damaged.
   */
  private <T> T call(Call<T> call) {
    usage.readLock().lock();
    try {
      if (closed) {
        throw new Failure("The event store in [" + directory + "] is closed.", null);
      }
      files.requireSound();
      return call.run();
    } catch (RocksDBException e) {
      throw files.failure(e);
    } finally {
      usage.readLock().unlock();
    }
  }

  private void run(Action action) {
    call(() -> {
      action.run();
      return null;
    });
  }

  private static byte[] key(KeySpace space, byte[] key) {
    var stored = new byte[1 + key.length];
    stored[0] = (byte) space.ordinal();
    System.arraycopy(key, 0, stored, 1, key.length);
    return stored;
  }

  /**
   * Returns the exclusive upper bound of a key space: the smallest stored key that is greater than
   * all keys of that space.
   */
  private static byte[] end(KeySpace space) {
    return new byte[] {(byte) (space.ordinal() + 1)};
  }

  @Override
  public void write(Consumer<Changes> content) {
    var hasEmptyRanges = emptyRanges.beginWrite();
    try (var batch = new WriteBatch()) {
      content.accept(
          new Changes() {
            @Override
            public void put(KeySpace space, byte[] key, byte[] value) {
              if (hasEmptyRanges && space == KeySpace.DATA) {
                emptyRanges.put(key);
              }
              run(() -> batch.put(key(space, key), value));
            }

            @Override
            public void delete(KeySpace space, byte[] key) {
              run(() -> batch.delete(key(space, key)));
            }

            @Override
            public void deleteBefore(KeySpace space, byte[] end) {
              run(() -> batch.deleteRange(key(space, FIRST), key(space, end)));
            }
          });
      run(() -> options.adaptShare(db));
      run(() -> db.write(options.write, batch));
    } finally {
      emptyRanges.endWrite();
    }
  }

  private void ingest(TableFile file, IngestExternalFileOptions how) throws RocksDBException {
    emptyRanges.beginWrite();
    try {
      emptyRanges.clear();
      file.ingestInto(db, how);
    } finally {
      emptyRanges.endWrite();
    }
  }

  @Override
  public Table newTable() {
    return call(RocksTable::new);
  }

  @Override
  public Handle handle() {
    return call(RocksHandle::new);
  }

  @Override
  public void flush() {
    run(() -> db.flush(options.flush));
  }

  @Override
  public List<StoredFile> checkpoint(Path target) {
    return call(() -> {
      db.disableFileDeletions();
      try {
        return files.linkInto(target, liveFiles(), disk);
      } finally {
        db.enableFileDeletions();
      }
    });
  }

  @Override
  public long estimateSize(KeySpace space) {
    try (var from = new Slice(key(space, FIRST));
        var to = new Slice(end(space))) {
      return call(() ->
          db.getApproximateSizes(
                  List.of(new Range(from, to)),
                  SizeApproximationFlag.INCLUDE_FILES,
                  SizeApproximationFlag.INCLUDE_MEMTABLES)[0]);
    }
  }

  @Override
  public void compact(KeySpace space) {
    // For the key space BATCHES, also force a rewrite of the files in RocksDB's last level. This
    // key space holds the most recent batches of writes for readers such as the backup. The last
    // level may still contain deleted batches if a read handle needed them during an earlier
    // compaction. An ordinary compaction might not rewrite its files: the keys are ascending batch
    // numbers, so new keys need not overlap those files.
    var how = space == KeySpace.BATCHES ? options.rewrite : options.compact;
    run(() -> db.compactRange(db.getDefaultColumnFamily(), key(space, FIRST), end(space), how));
  }

  @Override
  public BooleanSupplier whenHandlesEnd() {
    var older = List.copyOf(handles);
    return () -> Collections.disjoint(handles, older);
  }

  /**
   * Rewrites all files without the deleted and overwritten data, unless an open read handle can
   * still see that data. Returns a condition that becomes true when the old files are gone.
   *
   * <p>The order of the steps matters. A compaction works only on files, so the deletions are
   * flushed first. The old files may outlast this call, because RocksDB deletes a replaced table
   * file only after the scans and compactions that started earlier have finished.
   */
  @Override
  public BooleanSupplier rewrite() {
    flush();
    run(() -> db.compactRange(db.getDefaultColumnFamily(), null, null, options.rewrite));
    var obsolete = new HashSet<>(files.tablesAndManifests());
    run(this::startNewManifest);
    return () -> {
      call(this::deleteObsoleteFiles).tables().forEach(table -> obsolete.remove(table.name()));
      return Collections.disjoint(files.tablesAndManifests(), obsolete);
    };
  }

  /**
   * Forces RocksDB to start a new MANIFEST. The old MANIFEST may contain deleted keys, because a
   * MANIFEST records the first and the last key of every table file that has existed during the
   * MANIFEST's lifetime.
   */
  private void startNewManifest() throws RocksDBException {
    try {
      db.setDBOptions(RocksOptions.shortestManifest());
      // Delete a key that belongs to no key space, because a flush does nothing unless there is a
      // change.
      db.delete(options.write, FIRST);
      db.flush(options.flush);
    } finally {
      db.setDBOptions(RocksOptions.usualManifest());
    }
  }

  /**
   * Makes RocksDB delete the files that it no longer needs. If a point lookup was the last user of
   * a table file that a compaction has replaced, RocksDB normally deletes the file only after the
   * next flush or compaction, which never happens on an idle node. Disabling and re-enabling file
   * deletions makes RocksDB look for obsolete files immediately.
   *
   * @return the files that the database still uses
   */
  private RocksFiles.Live deleteObsoleteFiles() throws RocksDBException {
    db.disableFileDeletions();
    db.enableFileDeletions();
    return liveFiles();
  }

  @Override
  public List<StoredFile> tables() {
    return call(this::liveFiles).tables();
  }

  @Override
  public void verify(StoredFile table) {
    files.verify(table, () -> call(this::liveFiles));
  }

  @Override
  public void verifyManifest() {
    files.verifyManifest(() -> call(this::liveFiles));
  }

  @Override
  public Size size() {
    // Sum the table properties here. RocksDB can aggregate them too, but it then blocks all new
    // read handles until it has read every table file.
    var tables = call(() -> db.getPropertiesOfAllTables()).values();
    return new Size(
        call(() -> db.getLongProperty("rocksdb.live-sst-files-size")),
        tables.stream().mapToLong(it -> it.getRawKeySize() + it.getRawValueSize()).sum(),
        tables.stream().mapToLong(TableProperties::getNumEntries).sum());
  }

  /**
   * Returns the files that the database currently uses. One RocksDB call returns the names of the
   * files, and a second call returns their checksums. If a compaction removes a file between the
   * two calls, both calls are repeated.
   */
  private RocksFiles.Live liveFiles() throws RocksDBException {
    while (true) {
      var live = db.getLiveFiles(false);
      var names = live.files.stream().map(name -> name.substring(1)).collect(Collectors.toSet());
      var tables =
          db.getLiveFilesMetaData().stream()
              .map(RocksEngine::storedFile)
              .filter(table -> names.contains(table.name()))
              .sorted(Comparator.comparing(StoredFile::name, BY_NUMBER))
              .toList();
      if (tables.size() == names.stream().filter(name -> name.endsWith(".sst")).count()) {
        var manifest = names.stream().filter(name -> name.startsWith("MANIFEST")).findFirst();
        return new RocksFiles.Live(manifest.orElseThrow(), live.manifestFileSize, tables);
      }
    }
  }

  private static StoredFile storedFile(LiveFileMetaData table) {
    return new StoredFile(
        table.fileName().substring(1),
        table.size(),
        ByteBuffer.wrap(table.fileChecksum()).getInt());
  }

  @Override
  public Damaged markDamaged(String reason) {
    return call(() -> files.damaged(reason));
  }

  @Override
  public void close() {
    if (isClosing.getAndSet(true)) {
      return;
    }
    // Cancel any manual compaction, because it holds the read lock and could delay closing for a
    // long time.
    options.compact.setCanceled(true);
    options.rewrite.setCanceled(true);
    usage.writeLock().lock();
    try {
      closed = true;
      // Close in dependency order: a read handle refers to the database, and the database refers to
      // its options.
      handles.forEach(RocksHandle::close);
      tables.forEach(RocksTable::closeQuietly);
      db.close();
      options.close();
    } finally {
      usage.writeLock().unlock();
    }
  }

  /**
   * A table file that is being built for ingestion. An operation that needs the engine's read lock
   * acquires it before this object's monitor, so that the engine can close the table without a
   * deadlock while it holds the write lock.
   */
  private final class RocksTable implements Table {
    private final TableFile file = new TableFile(directory, lastTable.incrementAndGet(), options);

    private RocksTable() {
      tables.add(this);
    }

    private void ifOpen(Action action) {
      run(() -> {
        synchronized (this) {
          if (tables.contains(this)) {
            action.run();
          }
        }
      });
    }

    @Override
    public void add(Consumer<BiConsumer<byte[], byte[]>> content) {
      ifOpen(() -> content.accept(this::put));
    }

    private void put(byte[] key, byte[] value) {
      try {
        file.put(key(KeySpace.DATA, key), value);
      } catch (RocksDBException e) {
        throw files.failure(e);
      }
    }

    @Override
    public void copyTo(StorageEngine target) {
      var other = (RocksEngine) target;
      ifOpen(() -> file.finishAndVerify(options));
      other.run(() -> ifOpen(() -> other.ingest(file, other.options.copy)));
    }

    @Override
    public void ingest() {
      ifOpen(() -> RocksEngine.this.ingest(file, options.move));
      close();
    }

    @Override
    public synchronized void close() {
      try {
        if (tables.contains(this)) {
          file.delete();
        }
      } catch (IOException e) {
        throw files.failure(e);
      } finally {
        tables.remove(this);
      }
    }

    private void closeQuietly() {
      try {
        close();
      } catch (Failure e) {
        // Ignore the failure. RocksDB tries to delete the file when it next opens the database.
      }
    }
  }

  /**
   * A read handle on a RocksDB snapshot. Its native objects are freed exactly once, either when its
   * user closes it or when the engine is closed.
   */
  private final class RocksHandle implements Handle {
    private final long writesBefore = emptyRanges.writesEnded();
    private final Snapshot snapshot = db.getSnapshot();
    private final Age age = new Age(writesBefore, emptyRanges.writesBegun());
    private final ReadOptions read = new ReadOptions().setSnapshot(snapshot);

    RocksHandle() {
      handles.add(this);
    }

    private void requireOpen() {
      if (!handles.contains(this)) {
        throw new IllegalStateException("A read handle must not be used after it is closed.");
      }
    }

    @Override
    public Optional<byte[]> get(KeySpace space, byte[] key) {
      return call(() -> {
        requireOpen();
        return Optional.ofNullable(db.get(read, key(space, key)));
      });
    }

    @Override
    public List<Optional<byte[]>> multiGet(KeySpace space, List<byte[]> keys) {
      return call(() -> {
        requireOpen();
        var found = db.multiGetAsList(read, keys.stream().map(it -> key(space, it)).toList());
        // Repeat each lookup that returned null, because RocksJava's multi-get also returns
        // null for a key that it cannot read. A single lookup throws an exception in that case.
        return IntStream.range(0, keys.size())
            .mapToObj(i -> Optional.ofNullable(found.get(i)).or(() -> get(space, keys.get(i))))
            .toList();
      });
    }

    @Override
    public void scan(
        KeySpace space, byte[] from, Optional<byte[]> to, BiPredicate<byte[], byte[]> visitor) {
      // A scan to the end of a key space does not fill the cache, because it is normally a bulk
      // read that reads each block only once.
      var end = to.isPresent() ? key(space, to.get()) : end(space);
      scan(new RocksScan(key(space, from), end, to.isPresent(), RocksScan.NO_LIMIT), visitor);
    }

    @Override
    public void scanBackward(
        KeySpace space, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      scan(
          new RocksScan(key(space, from), key(space, to), true, RocksScan.NO_LIMIT).backward(),
          visitor);
    }

    @Override
    public void scanChanging(
        KeySpace space,
        byte[] from,
        byte[] to,
        boolean isBackward,
        BiPredicate<byte[], byte[]> visitor) {
      if (space != KeySpace.DATA) {
        Handle.super.scanChanging(space, from, to, isBackward, visitor);
        return;
      }
      JumpingScan.Pass pass =
          (span, maxSkipped, each) ->
              scan(
                  new RocksScan(
                      key(space, span.from()), key(space, span.to()), true, maxSkipped, isBackward),
                  each);
      new JumpingScan(emptyRanges, age, pass, visitor).run(new Span(from, to, isBackward));
    }

    @Override
    public boolean tryScan(
        KeySpace space,
        byte[] from,
        byte[] to,
        int maxSkipped,
        BiPredicate<byte[], byte[]> visitor) {
      return scan(new RocksScan(key(space, from), key(space, to), true, maxSkipped), visitor);
    }

    private boolean scan(RocksScan scan, BiPredicate<byte[], byte[]> visitor) {
      return call(() -> {
        requireOpen();
        return scan.run(db, read, visitor);
      });
    }

    @Override
    public void close() {
      usage.readLock().lock();
      try {
        if (handles.remove(this)) {
          read.close();
          db.releaseSnapshot(snapshot);
        }
      } finally {
        usage.readLock().unlock();
      }
    }
  }
}
