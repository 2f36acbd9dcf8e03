package io.pekkoraft.internal.store.rocksdb;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The production implementation of {@link StoreFiles}, which uses the local file system and opens
 * databases with RocksDB. All databases that one instance opens share one budget of native memory
 * for their cache and write buffers.
 *
 * <p>The object's monitor guards the directory locks and the shared memory. Ordinary file
 * operations do not acquire it, so they can run concurrently.
 */
public final class LocalFiles implements StoreFiles {
  private final long memoryBytes;
  private final Map<Path, DirectoryLock> claims = new HashMap<>();

  /**
   * The native memory that the databases share. It is created when the first database is opened,
   * because creating it requires RocksDB's native library.
   */
  private Optional<SharedMemory> memory = Optional.empty();

  private boolean isClosed;

  private interface Call<T> {
    T run() throws IOException;
  }

  private interface Action {
    void run() throws IOException;
  }

  /**
   * Creates an instance, without loading RocksDB's native library.
   *
   * @param memoryBytes the limit, in bytes, on the native memory for the write buffers and caches
   *     of all databases together
   */
  public LocalFiles(long memoryBytes) {
    this.memoryBytes = memoryBytes;
  }

  private static <T> T call(Path path, Call<T> call) {
    try {
      return call.run();
    } catch (IOException e) {
      throw RocksFiles.diskFailure(path, e);
    }
  }

  private static void run(Path path, Action action) {
    try {
      action.run();
    } catch (IOException e) {
      throw RocksFiles.diskFailure(path, e);
    }
  }

  private void requireOpen() {
    if (isClosed) {
      throw new StorageEngine.Failure("The event store is closed.", null);
    }
  }

  @Override
  public synchronized void claim(Path directory) {
    requireOpen();
    if (!claims.containsKey(directory)) {
      FormatMarker.checkOrCreate(directory.toAbsolutePath().getParent());
      createDirectory(directory);
      DataDirectory.makePrivate(directory);
      var lock = call(directory, () -> DirectoryLock.take(directory));
      claims.put(directory, lock.orElseThrow(() -> inUse(directory)));
      NativeLibrary.loadThrough(directory);
    }
  }

  private static StorageEngine.Failure inUse(Path directory) {
    return new StorageEngine.Failure(
        "The event store in ["
            + directory
            + "] is in use by another actor system. Give each node its own pekko-raft.data-dir; in"
            + " tests, include classpath(\"pekko-raft-test\").",
        null);
  }

  @Override
  public List<String> list(Path directory) {
    return call(
        directory,
        () -> {
          try (var entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString()).sorted().toList();
          } catch (NoSuchFileException e) {
            return List.of();
          }
        });
  }

  @Override
  public List<String> listDirectories(Path directory) {
    return list(directory).stream()
        .filter(name -> Files.isDirectory(directory.resolve(name)))
        .toList();
  }

  @Override
  public OptionalLong size(Path file) {
    return call(
        file,
        () -> {
          try {
            return OptionalLong.of(Files.size(file));
          } catch (NoSuchFileException e) {
            return OptionalLong.empty();
          }
        });
  }

  @Override
  public Bytes read(Path file, long offset, int maxBytes) {
    return call(
        file,
        () -> {
          try (var in = new RandomAccessFile(file.toFile(), "r")) {
            var content = new byte[(int) Math.max(0, Math.min(maxBytes, in.length() - offset))];
            in.seek(offset);
            in.readFully(content);
            return Bytes.wrap(content);
          }
        });
  }

  @Override
  public void append(Path file, Bytes content) {
    run(
        file,
        () -> {
          try (var channel =
              DataDirectory.openPrivate(
                  file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (var rest = content.buffer(); rest.hasRemaining(); ) {
              channel.write(rest);
            }
          }
        });
  }

  @Override
  public void sync(Path path) {
    run(
        path,
        () -> {
          if (Files.isDirectory(path)) {
            DataDirectory.sync(path);
            return;
          }
          try (var channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
            channel.force(true);
          }
        });
  }

  @Override
  public void createDirectory(Path directory) {
    run(directory, () -> DataDirectory.create(directory));
  }

  @Override
  public void link(Path existing, Path link) {
    try {
      Files.createLink(link, existing);
    } catch (IOException | UnsupportedOperationException e) {
      throw new StorageEngine.Failure(
          "The event store can't create the hard link ["
              + link
              + "]: "
              + e
              + ". Check the disk and its free space. The file system must have hard links, as"
              + " ext4, XFS, APFS and NTFS do.",
          e);
    }
  }

  @Override
  public void rename(Path from, Path to) {
    run(from, () -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE));
  }

  @Override
  public void delete(Path path) {
    run(path, () -> DataDirectory.deleteTree(path));
  }

  @Override
  public StorageEngine open(Path directory) {
    createDirectory(directory);
    return new RocksEngine(this, directory, /* isWritable= */ true);
  }

  @Override
  public StorageEngine openReadOnly(Path directory) {
    return new RocksEngine(this, directory, /* isWritable= */ false);
  }

  /**
   * Creates the RocksDB options for a database that is being opened, and loads the native library
   * if necessary. This method is synchronized with {@link #close}, because options that refer to
   * closed native memory would crash the JVM.
   */
  synchronized RocksOptions newOptions(boolean isWritable) {
    requireOpen();
    if (memory.isEmpty()) {
      NativeLibrary.load();
      NativeLibrary.requireVersion();
      memory = Optional.of(new SharedMemory(memoryBytes));
    }
    return new RocksOptions(memory.get(), isWritable);
  }

  /** Returns the native memory that the cache and the write buffers currently use, in bytes. */
  public synchronized long usedMemory() {
    return memory.map(it -> it.cache.getUsage()).orElse(0L);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    memory.ifPresent(SharedMemory::close);
    memory = Optional.empty();
    claims.values().forEach(DirectoryLock::close);
    claims.clear();
  }
}
