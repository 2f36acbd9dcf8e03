package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * An in-memory file system for the event store on a simulated disk. The files hold real bytes, and
 * hard links share their content. A power failure loses a random part of the unsynced data, which
 * can be the end of a file or any of the changes to a directory. This class is thread-safe.
 */
public final class SimulatedFiles implements StoreFiles {
  private final RandomGenerator random;
  private final BooleanSupplier failsWrite;
  private final BooleanSupplier failsRead;
  private final Directory root = new Directory();
  private final List<SimulatedEngine> engines = new ArrayList<>();

  /** Above 0 within an operation, whose parts don't fail by themselves. */
  private int depth;

  private sealed interface Entry {}

  private static final class Content implements Entry {
    byte[] bytes = new byte[0];
    int syncedSize;
  }

  private static final class Directory implements Entry {
    final SortedMap<String, Entry> entries = new TreeMap<>();
    final SortedMap<String, Entry> synced = new TreeMap<>();
    final List<Consumer<Map<String, Entry>>> unsynced = new ArrayList<>();

    void change(Consumer<Map<String, Entry>> change) {
      change.accept(entries);
      unsynced.add(change);
    }

    void sync() {
      unsynced.forEach(change -> change.accept(synced));
      unsynced.clear();
    }
  }

  /** A disk that never fails, and loses all that it may lose. */
  public SimulatedFiles() {
    this(() -> 0, () -> false, () -> false);
  }

  /**
   * @param random decides what a crash keeps, and when a database flushes by itself
   * @param failsWrite decides for each change or sync whether it fails
   * @param failsRead decides for each read whether it fails
   */
  public SimulatedFiles(
      RandomGenerator random, BooleanSupplier failsWrite, BooleanSupplier failsRead) {
    this.random = random;
    this.failsWrite = failsWrite;
    this.failsRead = failsRead;
  }

  // Faults, and what an oracle needs.

  /** Ends the process that uses the disk. Its databases lose their unflushed writes. */
  public synchronized void kill() {
    List.copyOf(engines).forEach(SimulatedEngine::close);
  }

  public synchronized void losePower() {
    kill();
    losePower(root);
  }

  private void losePower(Entry entry) {
    if (entry instanceof Content file) {
      if (file.syncedSize < file.bytes.length && random.nextBoolean()) {
        file.syncedSize = random.nextInt(file.syncedSize, file.bytes.length + 1);
      }
      file.bytes = Arrays.copyOf(file.bytes, file.syncedSize);
    } else if (entry instanceof Directory directory) {
      directory.unsynced.removeIf(change -> !random.nextBoolean());
      directory.sync();
      directory.entries.clear();
      directory.entries.putAll(directory.synced);
      directory.entries.values().forEach(this::losePower);
    }
  }

  /** Damages a file under all its names. An open database notices it at its next compaction. */
  public synchronized void flipBit(Path file, long bit) {
    var content = contentOf(file);
    content.bytes = content.bytes.clone();
    content.bytes[(int) (bit / 8)] ^= (byte) (1 << bit % 8);
  }

  /** The content of each file, which must not be changed. Keys and values are not compressed. */
  public synchronized SortedMap<Path, byte[]> allFiles() {
    var found = new TreeMap<Path, byte[]>();
    collect(Path.of("/"), root, found);
    return found;
  }

  private static void collect(Path path, Entry entry, Map<Path, byte[]> found) {
    if (entry instanceof Directory directory) {
      directory.entries.forEach((name, child) -> collect(path.resolve(name), child, found));
    } else {
      found.put(path, ((Content) entry).bytes);
    }
  }

  // For the engines.

  private synchronized <T> T call(BooleanSupplier fails, Supplier<T> operation) {
    if (depth == 0 && fails.getAsBoolean()) {
      throw new StorageEngine.Failure("The simulated event store failed.", null);
    }
    depth++;
    try {
      return operation.get();
    } finally {
      depth--;
    }
  }

  <T> T reliably(Supplier<T> operation) {
    return call(() -> false, operation);
  }

  <T> T reading(Supplier<T> operation) {
    return call(failsRead, operation);
  }

  void writing(Runnable operation) {
    call(
        failsWrite,
        () -> {
          operation.run();
          return this;
        });
  }

  boolean flushesByItself() {
    return random.nextBoolean() && random.nextInt(8) == 0;
  }

  synchronized void closed(SimulatedEngine engine) {
    engines.remove(engine);
  }

  // The files.

  private Optional<Entry> find(Path path) {
    Entry entry = root;
    for (var name : path) {
      entry = entry instanceof Directory directory ? directory.entries.get(name.toString()) : null;
    }
    return Optional.ofNullable(entry);
  }

  private Entry require(Path path) {
    return find(path)
        .orElseThrow(() -> new StorageEngine.Failure("[" + path + "] does not exist.", null));
  }

  private Content contentOf(Path file) {
    return (Content) require(file);
  }

  private Directory parentOf(Path path) {
    return (Directory) require(path.getParent());
  }

  private static String nameOf(Path path) {
    return path.getFileName().toString();
  }

  private void create(Path path, Entry entry) {
    if (find(path).isPresent()) {
      throw new StorageEngine.Failure("[" + path + "] exists already.", null);
    }
    parentOf(path).change(entries -> entries.put(nameOf(path), entry));
  }

  @Override
  public void claim(Path directory) {
    reliably(() -> createdDirectory(directory));
  }

  @Override
  public synchronized List<String> list(Path directory) {
    return find(directory).orElse(null) instanceof Directory found
        ? List.copyOf(found.entries.keySet())
        : List.of();
  }

  @Override
  public synchronized List<String> listDirectories(Path directory) {
    return list(directory).stream()
        .filter(name -> require(directory.resolve(name)) instanceof Directory)
        .toList();
  }

  @Override
  public synchronized OptionalLong size(Path file) {
    return find(file).orElse(null) instanceof Content found
        ? OptionalLong.of(found.bytes.length)
        : OptionalLong.empty();
  }

  @Override
  public Bytes read(Path file, long offset, int maxBytes) {
    var bytes = reading(() -> contentOf(file).bytes);
    var start = (int) Math.min(offset, bytes.length);
    return Bytes.wrap(
        Arrays.copyOfRange(bytes, start, start + Math.min(maxBytes, bytes.length - start)));
  }

  @Override
  public void append(Path file, Bytes content) {
    writing(() -> {
      if (find(file).isEmpty()) {
        create(file, new Content());
      }
      var stored = contentOf(file);
      var longer = ByteBuffer.allocate(stored.bytes.length + content.size());
      content.copyTo(longer.put(stored.bytes));
      stored.bytes = longer.array();
    });
  }

  @Override
  public void sync(Path path) {
    writing(() -> {
      if (require(path) instanceof Directory directory) {
        directory.sync();
      } else {
        contentOf(path).syncedSize = contentOf(path).bytes.length;
      }
    });
  }

  @Override
  public synchronized void createDirectory(Path directory) {
    if (find(directory).isEmpty()) {
      writing(() -> createdDirectory(directory));
    }
  }

  private Path createdDirectory(Path directory) {
    if (find(directory).isEmpty()) {
      createdDirectory(directory.getParent());
      create(directory, new Directory());
      sync(directory.getParent());
    }
    return directory;
  }

  @Override
  public void link(Path existing, Path link) {
    writing(() -> create(link, contentOf(existing)));
  }

  @Override
  public void rename(Path from, Path to) {
    writing(() -> {
      var moved = require(from);
      if (!list(to).isEmpty()) {
        throw new StorageEngine.Failure("[" + to + "] is not empty.", null);
      }
      Consumer<Map<String, Entry>> add = entries -> entries.put(nameOf(to), moved);
      Consumer<Map<String, Entry>> remove = entries -> entries.remove(nameOf(from));
      if (parentOf(from) == parentOf(to)) {
        parentOf(to).change(remove.andThen(add));
      } else {
        parentOf(to).change(add);
        parentOf(from).change(remove);
      }
    });
  }

  /** Like a real deletion, it can fail after some files of a directory. */
  @Override
  public synchronized void delete(Path path) {
    if (find(path).isPresent()) {
      list(path).forEach(name -> delete(path.resolve(name)));
      writing(() -> parentOf(path).change(entries -> entries.remove(nameOf(path))));
    }
  }

  @Override
  public StorageEngine open(Path directory) {
    return reliably(() -> opened(new SimulatedEngine(this, createdDirectory(directory), true)));
  }

  @Override
  public StorageEngine openReadOnly(Path directory) {
    return reliably(() -> opened(new SimulatedEngine(this, directory, false)));
  }

  private StorageEngine opened(SimulatedEngine engine) {
    engines.add(engine);
    return engine;
  }

  @Override
  public void close() {}
}
