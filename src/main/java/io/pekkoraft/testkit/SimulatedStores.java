package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.disk.KeyValueStore;
import io.pekkoraft.internal.core.common.files.FreeSpace;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.StateStorage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import scala.math.Ordering$;

/**
 * The stores of a {@code DiskStateMachine} on a simulated disk, which replace the application's
 * {@code DiskStore}. A batch that has not been synced survives a crash of the process, and a power
 * loss keeps a random number of such batches.
 */
final class SimulatedStores implements StateStorage {
  private static final scala.collection.immutable.TreeMap<byte[], byte[]> EMPTY =
      new scala.collection.immutable.TreeMap<>(
          Ordering$.MODULE$.<byte[]>comparatorToOrdering(Arrays::compareUnsigned));

  private static final long DISK_BYTES = 1L << 40;

  private final SortedMap<String, Directory> directories = new TreeMap<>();
  private final Supplier<SnapshotStorage> emptyStorage;
  private @Nullable SnapshotStorage exports;
  private Faults faults = certainly -> certainly;
  private boolean failsNextSync;
  private boolean failsNextOpen;
  private boolean isCorrupted;
  private volatile long freeBytes = DISK_BYTES;

  /** Decides whether a write or a sync fails. */
  interface Faults {
    boolean fails(boolean certainly);
  }

  private static final class Directory {
    /** The synced content, followed by the content after each later batch. */
    final List<scala.collection.immutable.TreeMap<byte[], byte[]>> contents =
        new ArrayList<>(List.of(EMPTY));

    void resetTo(scala.collection.immutable.TreeMap<byte[], byte[]> content) {
      contents.clear();
      contents.add(content);
    }
  }

  SimulatedStores(Supplier<SnapshotStorage> emptyStorage) {
    this.emptyStorage = emptyStorage;
  }

  void faults(Faults decision) {
    faults = decision;
  }

  void failNextSync() {
    failsNextSync = true;
  }

  void failNextOpen() {
    failsNextOpen = true;
  }

  /** Sets the free space that the disk reports. Writes succeed regardless. */
  void reportFree(long bytes) {
    freeBytes = bytes;
  }

  /** Silently changes a value of all stores. Only the views that are opened later show this. */
  synchronized void corrupt(byte[] storedKey, byte[] value) {
    isCorrupted = true;
    directories
        .values()
        .forEach(it -> it.contents.replaceAll(old -> old.updated(storedKey, value)));
  }

  /** Returns true if the peer has marked a store as suspect after {@link #corrupt}. */
  synchronized boolean hasDetectedCorruption() {
    return isCorrupted && names().stream().anyMatch(it -> it.endsWith(SUSPECT_SUFFIX));
  }

  /** Makes all batches durable, as a database may do on its own. */
  synchronized void syncAll() {
    directories.values().forEach(it -> it.resetTo(it.contents.getLast()));
  }

  /** Returns an action that puts the current content of all stores back. */
  synchronized Runnable copy() {
    var resets = new ArrayList<Runnable>();
    for (var directory : directories.values()) {
      var content = directory.contents.getLast();
      resets.add(() -> directory.resetTo(content));
    }
    return () -> resets.forEach(Runnable::run);
  }

  synchronized void losePower(RandomGenerator random) {
    for (var directory : directories.values()) {
      directory.resetTo(directory.contents.get(random.nextInt(directory.contents.size())));
    }
  }

  @Override
  public synchronized List<String> names() {
    return List.copyOf(directories.keySet());
  }

  @Override
  public synchronized KeyValueStore open(String name, KeyValueStore.Opener opener)
      throws IOException {
    boolean fails = failsNextOpen;
    failsNextOpen = false;
    Store.failIf(fails);
    return new Store(directories.computeIfAbsent(name, _ -> new Directory()));
  }

  @Override
  public synchronized void create(String name) {
    directories.putIfAbsent(name, new Directory());
  }

  @Override
  public FreeSpace.Volume volume() {
    return new FreeSpace.Volume("the simulated stores", DISK_BYTES, freeBytes);
  }

  @Override
  public synchronized void rename(String from, String to) throws IOException {
    Directory moved = directories.remove(from);
    if (moved == null || directories.putIfAbsent(to, moved) != null) {
      throw new IOException("Can't rename " + from + " to " + to + ".");
    }
  }

  @Override
  public synchronized void delete(String name) {
    directories.remove(name);
    if (name.equals(EXPORTS)) {
      exports = null;
    }
  }

  @Override
  public String locationOf(String name) {
    return name;
  }

  @Override
  public synchronized SnapshotStorage exports() {
    if (exports == null) {
      exports = emptyStorage.get();
    }
    return exports;
  }

  private final class Store implements KeyValueStore {
    private final Directory directory;
    private boolean hasWritten;

    Store(Directory directory) {
      this.directory = directory;
    }

    @Override
    public View view() {
      return new Content(directory.contents.getLast());
    }

    @Override
    public void write(List<Map.Entry<byte[], byte @Nullable []>> changes) throws IOException {
      failIf(faults.fails(false));
      var content = directory.contents.getLast();
      for (var change : changes) {
        byte[] value = change.getValue();
        content =
            value == null
                ? content.removed(change.getKey())
                : content.updated(change.getKey(), value);
      }
      directory.contents.add(content);
      hasWritten = true;
    }

    @Override
    public void sync() throws IOException {
      // A peer that fails at each start would look like a bug to the checks of a run.
      if (hasWritten) {
        boolean certainly = failsNextSync;
        failsNextSync = false;
        failIf(faults.fails(certainly));
      }
      directory.resetTo(directory.contents.getLast());
    }

    private static void failIf(boolean fails) throws IOException {
      if (fails) {
        throw new IOException("The simulated store has failed.");
      }
    }

    @Override
    public void close() {}
  }

  private record Content(scala.collection.immutable.TreeMap<byte[], byte[]> entries)
      implements KeyValueStore.View {
    @Override
    public byte @Nullable [] get(byte[] key) {
      var value = entries.get(key);
      return value.isEmpty() ? null : value.get().clone();
    }

    @Override
    public void scan(byte[] from, BiPredicate<byte[], byte[]> visitor) {
      for (var rest = entries.iteratorFrom(from); rest.hasNext(); ) {
        var entry = rest.next();
        if (!visitor.test(entry._1().clone(), entry._2().clone())) {
          return;
        }
      }
    }

    @Override
    public void close() {}
  }
}
