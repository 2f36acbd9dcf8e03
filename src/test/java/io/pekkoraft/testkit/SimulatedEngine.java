package io.pekkoraft.testkit;

import io.pekkoraft.internal.common.util.Waiter;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The files of an event store on a simulated disk. Opening them again is a crash: it loses
 * unflushed writes. Thread-safe.
 */
public final class SimulatedEngine {
  private final RandomGenerator random;
  private final BooleanSupplier failsWrite;
  private final BooleanSupplier failsRead;

  /** For each range and key, its values by the number of the write; empty for a delete. */
  private final Map<Integer, NavigableMap<byte[], NavigableMap<Long, Optional<byte[]>>>> ranges =
      new TreeMap<>();

  /** Puts the keys of each table again, by the number of the write that has ingested it. */
  private final NavigableMap<Long, Runnable> ingested = new TreeMap<>();

  private long lastWrite;
  private long lastFlushed;
  private Opened current;

  /** A store that never fails, and loses all unflushed writes in a crash. */
  public SimulatedEngine() {
    this(() -> 0, () -> false, () -> false);
  }

  /**
   * @param random decides how many unflushed writes survive a crash
   * @param failsWrite decides for each change or flush whether it fails
   * @param failsRead decides for each read whether it fails
   */
  public SimulatedEngine(
      RandomGenerator random, BooleanSupplier failsWrite, BooleanSupplier failsRead) {
    this.random = random;
    this.failsWrite = failsWrite;
    this.failsRead = failsRead;
  }

  /** Opens the store, and ends its previous use. */
  public synchronized StorageEngine open() {
    if (random.nextBoolean()) {
      lastFlushed = random.nextLong(lastFlushed, lastWrite + 1);
    }
    lastWrite = lastFlushed;
    for (var keys : ranges.values()) {
      keys.values().forEach(versions -> versions.tailMap(lastWrite, false).clear());
      keys.values().removeIf(versions -> valueAt(versions, lastWrite).isEmpty());
    }
    // A table outlasts the writes before it.
    ingested.tailMap(lastWrite, false).values().forEach(Runnable::run);
    ingested.clear();
    current = new Opened();
    return current;
  }

  private NavigableMap<byte[], NavigableMap<Long, Optional<byte[]>>> keys(int range) {
    return ranges.computeIfAbsent(range, absent -> new TreeMap<>(Arrays::compareUnsigned));
  }

  private void set(int range, byte[] key, long write, Optional<byte[]> value) {
    keys(range).computeIfAbsent(key, absent -> new TreeMap<>()).put(write, value);
  }

  private static Optional<byte[]> valueAt(
      NavigableMap<Long, Optional<byte[]>> versions, long write) {
    return Optional.ofNullable(versions)
        .map(all -> all.floorEntry(write))
        .flatMap(Map.Entry::getValue)
        .map(byte[]::clone);
  }

  private final class Opened implements StorageEngine {
    private <T> T call(BooleanSupplier fails, Supplier<T> operation) {
      synchronized (SimulatedEngine.this) {
        if (current != this) {
          throw new Failure("The simulated event store is closed.", null);
        }
        if (fails.getAsBoolean()) {
          throw new Failure("The simulated event store failed.", null);
        }
        return operation.get();
      }
    }

    private void run(BooleanSupplier fails, Runnable operation) {
      call(
          fails,
          () -> {
            operation.run();
            return this;
          });
    }

    @Override
    public void write(Consumer<Changes> content) {
      var steps = new ArrayList<Runnable>();
      content.accept(
          new Changes() {
            @Override
            public void put(int range, byte[] key, byte[] value) {
              steps.add(() -> set(range, key, lastWrite, Optional.of(value)));
            }

            @Override
            public void delete(int range, byte[] key) {
              steps.add(() -> set(range, key, lastWrite, Optional.empty()));
            }
          });
      run(
          failsWrite,
          () -> {
            lastWrite++;
            steps.forEach(Runnable::run);
          });
    }

    @Override
    public Table newTable(int range) {
      var entries = new TreeMap<byte[], byte[]>(Arrays::compareUnsigned);
      return new Table() {
        private boolean isClosed;

        @Override
        public void add(Consumer<BiConsumer<byte[], byte[]>> content) {
          ifOpen(() -> content.accept(this::put));
        }

        private void put(byte[] key, byte[] value) {
          if (entries.ceilingKey(key) != null) {
            throw new Failure("The keys of a table must ascend.", null);
          }
          entries.put(key, value);
        }

        @Override
        public void ingest() {
          ifOpen(
              () -> {
                ingested.put(++lastWrite, this::putAll);
                putAll();
              });
          close();
        }

        private void putAll() {
          entries.forEach((key, value) -> set(range, key, lastWrite, Optional.of(value)));
        }

        private synchronized void ifOpen(Runnable operation) {
          if (!isClosed) {
            run(failsWrite, operation);
          }
        }

        @Override
        public synchronized void close() {
          isClosed = true;
        }
      };
    }

    @Override
    public View view() {
      long write = call(() -> false, () -> lastWrite);
      return new View() {
        @Override
        public Optional<byte[]> get(int range, byte[] key) {
          return call(failsRead, () -> valueAt(keys(range).get(key), write));
        }

        @Override
        public void scan(
            int range, byte[] from, Optional<byte[]> to, BiPredicate<byte[], byte[]> visitor) {
          visit(keys(range).tailMap(from), to, visitor);
        }

        @Override
        public void scanBackward(
            int range, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
          visit(
              keys(range).headMap(to, false).descendingMap(),
              Optional.empty(),
              (key, value) -> Arrays.compareUnsigned(key, from) >= 0 && visitor.test(key, value));
        }

        private void visit(
            Map<byte[], NavigableMap<Long, Optional<byte[]>>> part,
            Optional<byte[]> to,
            BiPredicate<byte[], byte[]> visitor) {
          run(
              failsRead,
              () -> {
                for (var entry : part.entrySet()) {
                  var key = entry.getKey().clone();
                  if (to.isPresent() && Arrays.compareUnsigned(key, to.get()) >= 0
                      || !valueAt(entry.getValue(), write)
                          .map(value -> visitor.test(key, value))
                          .orElse(true)) {
                    return;
                  }
                }
              });
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public List<Integer> ranges() {
      return call(failsRead, () -> ranges.keySet().stream().filter(this::hasKey).toList());
    }

    private boolean hasKey(int range) {
      return keys(range).values().stream()
          .anyMatch(versions -> valueAt(versions, lastWrite).isPresent());
    }

    @Override
    public void flush() {
      run(failsWrite, () -> lastFlushed = lastWrite);
    }

    @Override
    public long estimateSize(int range) {
      return call(
          () -> false,
          () ->
              keys(range).values().stream()
                  .mapToLong(
                      versions -> versions.lastEntry().getValue().map(it -> it.length).orElse(0))
                  .sum());
    }

    @Override
    public void drop(int range) {
      run(
          failsWrite,
          () -> {
            lastWrite++;
            keys(range).values().forEach(versions -> versions.put(lastWrite, Optional.empty()));
          });
    }

    @Override
    public void markDamaged(String reason) {
      throw new Damaged("The simulated event store is damaged: " + reason + ".");
    }

    @Override
    public void compact(Set<Integer> compacted) {
      flush();
    }

    @Override
    public void eraseDeleted(Set<Integer> erased, Waiter waiter) {
      flush();
    }

    @Override
    public void close() {
      synchronized (SimulatedEngine.this) {
        if (current == this) {
          current = null;
        }
      }
    }
  }
}
