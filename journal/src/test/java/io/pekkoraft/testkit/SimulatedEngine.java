package io.pekkoraft.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A replacement for RocksDB in simulations: an open database that stores its files in {@link
 * SimulatedFiles} and serves reads from memory. A flush writes a table file and a compaction
 * replaces all table files, so a deleted value remains in the files until a compaction, as it does
 * in RocksDB. The state of the engine is guarded by the monitor of the {@code SimulatedFiles}.
 */
final class SimulatedEngine implements StorageEngine {
  private static final String MANIFEST = "MANIFEST-1";
  private static final int FLUSHES_PER_COMPACTION = 8;
  private static final int TABLE_BYTES = 64 << 10;

  private final SimulatedFiles files;
  private final Path directory;
  private final boolean isWritable;

  /** For each key with its key space, its values by the number of the write; empty if deleted. */
  private final NavigableMap<byte[], NavigableMap<Long, Optional<byte[]>>> versions =
      new TreeMap<>(Arrays::compareUnsigned);

  private final List<Snapshot> handles = new ArrayList<>();
  private SimulatedTable unflushed = new SimulatedTable();
  private Manifest manifest = new Manifest(List.of(), 0);
  private long lastWrite;
  private int flushes;
  private Optional<String> damage = Optional.empty();
  private boolean isClosed;

  record Manifest(List<StoredFile> tables, int lastNumber) {}

  SimulatedEngine(SimulatedFiles files, Path directory, boolean isWritable) {
    this.files = files;
    this.directory = directory;
    this.isWritable = isWritable;
    if (files.size(directory.resolve(DAMAGE_MARK)).isPresent()) {
      throw damaged("it has the file " + DAMAGE_MARK);
    }
    if (isWritable && files.list(directory).isEmpty()) {
      setManifest(manifest);
    }
    manifest = readManifest();
    for (var table : manifest.tables()) {
      if (files.size(directory.resolve(table.name())).orElse(-1) != table.size()
          || !SimulatedTable.read(contentOf(table.name()), this::set)) {
        throw damaged(table.name() + " is missing or malformed");
      }
    }
  }

  private byte[] contentOf(String name) {
    return files.read(directory.resolve(name), 0, Integer.MAX_VALUE).array();
  }

  private Manifest readManifest() {
    try {
      var content = files.readChecked(directory.resolve(MANIFEST)).orElseThrow();
      return RaftCbor.read(Bytes.wrap(content), Manifest.class);
    } catch (Damaged | NoSuchElementException e) {
      throw damaged(MANIFEST + " is missing, or has a wrong checksum");
    }
  }

  private void setManifest(Manifest next) {
    files.writeChecked(directory.resolve(MANIFEST), RaftCbor.write(next));
    manifest = next;
  }

  private Damaged damaged(String reason) {
    if (isWritable && files.size(directory.resolve(DAMAGE_MARK)).isEmpty()) {
      files.writeChecked(directory.resolve(DAMAGE_MARK), reason.getBytes(UTF_8));
    }
    damage = damage.or(() -> Optional.of(reason));
    return new Damaged("The simulated event store is damaged: " + damage.get() + ".");
  }

  private <T> Supplier<T> ifSound(Supplier<T> operation) {
    return () -> {
      requireSound();
      return operation.get();
    };
  }

  private void requireSound() {
    if (isClosed) {
      throw new Failure("The simulated event store is closed.", null);
    }
    if (damage.isPresent()) {
      throw damaged(damage.get());
    }
  }

  private <T> T inMemory(Supplier<T> operation) {
    return files.reliably(ifSound(operation));
  }

  private void change(Runnable operation) {
    files.writing(() -> {
      requireSound();
      operation.run();
    });
  }

  private static byte[] key(KeySpace space, byte[] key) {
    return ByteBuffer.allocate(1 + key.length).put((byte) space.ordinal()).put(key).array();
  }

  private NavigableMap<byte[], NavigableMap<Long, Optional<byte[]>>> between(
      KeySpace space, byte[] from, Optional<byte[]> to) {
    var start = key(space, from);
    var end = to.map(it -> key(space, it)).orElse(new byte[] {(byte) (space.ordinal() + 1)});
    return versions.subMap(
        start, true, Arrays.compareUnsigned(start, end) < 0 ? end : start, false);
  }

  private void set(byte[] key, Optional<byte[]> value) {
    versions.computeIfAbsent(key, absent -> new TreeMap<>()).put(lastWrite, value);
  }

  private void store(byte[] key, Optional<byte[]> value) {
    set(key, value);
    unflushed.add(key, value);
  }

  private Optional<byte[]> valueAt(NavigableMap<Long, Optional<byte[]>> values, long write) {
    var value =
        Optional.ofNullable(values).map(all -> all.floorEntry(write)).flatMap(Map.Entry::getValue);
    if (value.orElse(null) == SimulatedTable.UNREADABLE) {
      throw damaged("a value has a wrong checksum");
    }
    return value;
  }

  @Override
  public void write(Consumer<Changes> content) {
    var steps = new ArrayList<Runnable>();
    content.accept(
        new Changes() {
          @Override
          public void put(KeySpace space, byte[] key, byte[] value) {
            steps.add(() -> store(key(space, key), Optional.of(value)));
          }

          @Override
          public void delete(KeySpace space, byte[] key) {
            steps.add(() -> store(key(space, key), Optional.empty()));
          }

          @Override
          public void deleteBefore(KeySpace space, byte[] end) {
            var keys = between(space, new byte[0], Optional.of(end)).keySet();
            steps.add(() -> keys.forEach(key -> store(key, Optional.empty())));
          }
        });
    change(() -> {
      lastWrite++;
      steps.forEach(Runnable::run);
      if (files.flushesByItself()) {
        flush();
      }
    });
  }

  @Override
  public void flush() {
    change(() -> {
      if (unflushed.size() > 0) {
        addTables(manifest.tables(), List.of(unflushed));
        unflushed = new SimulatedTable();
        if (++flushes % FLUSHES_PER_COMPACTION == 0) {
          rewrite();
        }
      }
    });
  }

  private void addTables(List<StoredFile> kept, List<SimulatedTable> added) {
    var tables = new ArrayList<>(kept);
    var number = manifest.lastNumber();
    for (var table : added) {
      var file = directory.resolve(++number + ".sst");
      files.append(file, Bytes.wrap(table.bytes()));
      files.sync(file);
      tables.add(StoredFile.of(number + ".sst", table.bytes()));
    }
    setManifest(new Manifest(tables, number));
  }

  @Override
  public void compact(KeySpace space) {
    rewrite();
  }

  @Override
  public BooleanSupplier rewrite() {
    change(() -> {
      var old = manifest.tables();
      old.forEach(this::verify);
      addTables(List.of(), visibleValues());
      unflushed = new SimulatedTable();
      old.forEach(table -> files.delete(directory.resolve(table.name())));
      files.sync(directory);
    });
    return () -> true;
  }

  /** Forgets the values that no read handle can see, and returns tables with the others. */
  private List<SimulatedTable> visibleValues() {
    var tables = new ArrayList<SimulatedTable>();
    for (var entry : versions.entrySet()) {
      var values = entry.getValue();
      var visible = new HashSet<>(List.of(values.lastKey()));
      handles.forEach(handle -> visible.add(values.floorKey(handle.write)));
      values.keySet().retainAll(visible);
      if (values.values().stream().anyMatch(Optional::isPresent)) {
        if (tables.isEmpty() || tables.get(tables.size() - 1).size() > TABLE_BYTES) {
          tables.add(new SimulatedTable());
        }
        var table = tables.get(tables.size() - 1);
        values.keySet().forEach(write -> table.add(entry.getKey(), valueAt(values, write)));
      }
    }
    return tables;
  }

  @Override
  public BooleanSupplier whenHandlesEnd() {
    var older = inMemory(() -> List.copyOf(handles));
    return () -> files.reliably(() -> isClosed || Collections.disjoint(handles, older));
  }

  @Override
  public List<StoredFile> checkpoint(Path target) {
    var linked = new ArrayList<StoredFile>();
    change(() -> {
      verifyManifest();
      linked.addAll(manifest.tables());
      linked.add(StoredFile.of(MANIFEST, contentOf(MANIFEST)));
      linked.forEach(it -> files.link(directory.resolve(it.name()), target.resolve(it.name())));
      files.sync(target);
    });
    return linked;
  }

  @Override
  public List<StoredFile> tables() {
    return inMemory(() -> List.copyOf(manifest.tables()));
  }

  @Override
  public void verify(StoredFile table) {
    files.reading(() -> {
      if (tables().contains(table)
          && !StoredFile.of(table.name(), contentOf(table.name())).equals(table)) {
        throw damaged(table.name() + " has a wrong checksum");
      }
      return this;
    });
  }

  @Override
  public void verifyManifest() {
    files.reading(ifSound(this::readManifest));
  }

  @Override
  public long estimateSize(KeySpace space) {
    return inMemory(() ->
        between(space, new byte[0], Optional.empty()).values().stream()
            .mapToLong(values -> values.lastEntry().getValue().map(it -> it.length).orElse(0))
            .sum());
  }

  @Override
  public Size size() {
    var bytes = tables().stream().mapToLong(StoredFile::size).sum();
    return inMemory(() -> new Size(bytes, bytes, versions.size()));
  }

  @Override
  public Damaged markDamaged(String reason) {
    return inMemory(() -> damaged(reason));
  }

  @Override
  public Table newTable() {
    return new NewTable();
  }

  @Override
  public Handle handle() {
    return inMemory(Snapshot::new);
  }

  @Override
  public void close() {
    synchronized (files) {
      isClosed = true;
      files.closed(this);
    }
  }

  private final class NewTable implements Table {
    private final NavigableMap<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);

    @Override
    public void add(Consumer<BiConsumer<byte[], byte[]>> content) {
      content.accept((key, value) -> {
        if (entries.ceilingKey(key) != null) {
          throw new Failure("The keys of a table must ascend.", null);
        }
        entries.put(key, value);
      });
    }

    @Override
    public void copyTo(StorageEngine other) {
      other.write(changes -> entries.forEach((key, it) -> changes.put(KeySpace.DATA, key, it)));
      other.flush();
    }

    @Override
    public void ingest() {
      copyTo(SimulatedEngine.this);
      close();
    }

    @Override
    public void close() {
      entries.clear();
    }
  }

  private final class Snapshot implements Handle {
    private final long write = lastWrite;

    Snapshot() {
      handles.add(this);
    }

    @Override
    public Optional<byte[]> get(KeySpace space, byte[] key) {
      return files
          .reading(ifSound(() -> valueAt(versions.get(key(space, key)), write)))
          .map(byte[]::clone);
    }

    @Override
    public void scan(
        KeySpace space, byte[] from, Optional<byte[]> to, BiPredicate<byte[], byte[]> visitor) {
      files.reading(ifSound(() -> visit(between(space, from, to), visitor)));
    }

    @Override
    public void scanBackward(
        KeySpace space, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      files.reading(
          ifSound(() -> visit(between(space, from, Optional.of(to)).descendingMap(), visitor)));
    }

    private boolean visit(
        Map<byte[], NavigableMap<Long, Optional<byte[]>>> part,
        BiPredicate<byte[], byte[]> visitor) {
      for (var entry : part.entrySet()) {
        var value = valueAt(entry.getValue(), write);
        var key = Arrays.copyOfRange(entry.getKey(), 1, entry.getKey().length);
        if (value.isPresent() && !visitor.test(key, value.get().clone())) {
          return false;
        }
      }
      return true;
    }

    @Override
    public void close() {
      files.reliably(() -> handles.remove(this));
    }
  }
}
