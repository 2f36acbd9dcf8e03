package io.pekkoraft.internal.eventstore.replica;

import static io.pekkoraft.internal.eventstore.replica.StoredReplica.CATALOG;

import io.pekkoraft.GroupId;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Writes the batches of all replicas to the key-value store, from its opening to its first failed
 * write. A failure loses the unflushed batches, so the peers then restart with a new instance.
 *
 * <p>A thread that needs the queued batches writes them itself, and does not wait for the writer
 * thread. The same code therefore runs on the one thread of the simulator. The monitor of this
 * object orders the writes; peers never take it.
 */
final class Database {
  /** After a release of this size, the backlog is compacted without waiting for new data. */
  private static final long LARGE_RELEASE_BYTES = 64 << 20;

  /**
   * The first key of a range that is being loaded or dropped. That the catalog lacks a range is not
   * enough to drop it: the catalog may be what is damaged.
   */
  private static final byte[] DISPOSABLE = {0};

  private final Supplier<StorageEngine> opener;
  private final Executor writer;
  private final BiConsumer<Database, StoreException> onFailure;
  private final BatchQueue queue;
  private final SpaceReclaimer reclaimer;
  private final Backlog backlog;
  private final ErasureMarks marks = new ErasureMarks();
  private final Object flushLock = new Object();
  private final Object copyLock = new Object();
  private final Map<String, StoredReplica> catalog = new TreeMap<>();
  private final List<PinnedView> pinned = new ArrayList<>();
  private int lastRange = StoredReplica.NONE.range();
  private volatile StorageEngine opened;
  private volatile Optional<StoreException> failure = Optional.empty();

  /** The number of writes so far. */
  private volatile long writes;

  /** The number of writes that are durable. Guarded by {@code flushLock}. */
  private long flushedWrites;

  Database(
      Supplier<StorageEngine> opener,
      NodeStore.Environment environment,
      Backlog backlog,
      BiConsumer<Database, StoreException> onFailure) {
    this.opener = opener;
    this.backlog = backlog;
    this.writer = environment.writer();
    this.onFailure = onFailure;
    this.queue = new BatchQueue(environment.maxQueuedBytes());
    this.reclaimer = new SpaceReclaimer(environment.spareBytes());
  }

  BatchQueue queue() {
    return queue;
  }

  boolean hasFailed() {
    return failure.isPresent();
  }

  /** Runs an operation on the store, which is opened if necessary. Any failure is final. */
  <T> T call(Function<StorageEngine, T> operation) {
    if (failure.isPresent()) {
      throw new StoreException(failure.get().getMessage(), failure.get());
    }
    try {
      return operation.apply(opened == null ? open() : opened);
    } catch (RuntimeException | Error e) {
      throw fail(e);
    }
  }

  /** Stops all peers. */
  StoreException fail(Throwable e) {
    var cause =
        new StoreException(
            e instanceof StorageEngine.Failure ? e.getMessage() : "The event store failed: " + e,
            e);
    failure = Optional.of(cause);
    onFailure.accept(this, cause);
    return cause;
  }

  private void run(Consumer<StorageEngine> operation) {
    call(
        store -> {
          operation.accept(store);
          return store;
        });
  }

  private synchronized StorageEngine open() {
    if (opened == null) {
      var store = opener.get();
      catalog.putAll(StoredReplica.listAll(store));
      var used = new TreeSet<>(List.of(CATALOG, lastRange));
      catalog.values().forEach(replica -> used.add(replica.range()));
      lastRange = used.last();
      var ranges = new TreeSet<>(store.ranges());
      if (ranges.remove(ErasureMarks.RANGE)) {
        marks.load(store);
      }
      for (var range : ranges) {
        if (range == Backlog.RANGE) {
          backlog.load(store);
          continue;
        }
        lastRange = Math.max(lastRange, range);
        if (!used.contains(range)) {
          requireDisposable(store, range);
          discard(store, range, changes -> {}); // A crash has interrupted a copy or a removal.
        }
      }
      reclaimer.opened(lastRange);
      opened = store;
    }
    return opened;
  }

  private static void requireDisposable(StorageEngine store, int range) {
    try (var view = store.view()) {
      if (view.get(range, DISPOSABLE).isPresent()) {
        return;
      }
    }
    throw damaged(
        store, "the key range " + range + " has data, but the catalog names no replica for it");
  }

  private static StorageEngine.Damaged damaged(StorageEngine store, String reason) {
    store.markDamaged(reason);
    return new StorageEngine.Damaged("The event store is damaged: " + reason + ".");
  }

  StorageEngine.View view() {
    return call(StorageEngine::view);
  }

  /** Queues a batch. Does not block. */
  void enqueue(BatchQueue.Queued batch) {
    if (queue.add(batch)) {
      writer.execute(
          () -> {
            try {
              writeQueued();
            } catch (StoreException e) {
              onFailure.accept(this, e);
            }
          });
    }
  }

  /** Writes the queued batches of all groups in one step, together with their numbers. */
  synchronized void writeQueued() {
    var batches = queue.takeAll();
    run(
        store -> {
          if (!batches.isEmpty()) {
            store.write(changes -> addAll(batches, changes));
            writes++;
            reclaimer.written();
          }
          if (backlog.clearIfTooLarge()) {
            drop(store, Backlog.RANGE);
          }
        });
    for (var batch : batches) {
      batch.source().markIfDiverged();
      var replica = batch.source().replica();
      replica.stored(stored(replica.name()).lastBatch());
    }
  }

  private void addAll(List<BatchQueue.Queued> batches, StorageEngine.Changes changes) {
    var changed = new TreeSet<String>();
    for (var batch : batches) {
      var name = batch.source().replica().name();
      var stored = stored(name);
      if (batch.source().isNext(batch.fence(), stored)) {
        var range = stored.lastBatch() == 0 ? newRange() : stored.range();
        batch
            .mutations()
            .forEach(
                (key, value) -> changes.put(range, key, value),
                key -> {
                  changes.delete(range, key);
                  reclaimer.deletingIn(range);
                  marks.mark(range, batch.mutations(), changes);
                });
        catalog.put(
            name, new StoredReplica(range, batch.source().group(), batch.fence(), stored.isCopy()));
        changed.add(name);
        backlog.add(batch, changes);
        for (var view : pinned) {
          view.record(batch);
        }
      }
    }
    changed.forEach(name -> changes.put(CATALOG, StoredReplica.key(name), stored(name).encode()));
  }

  private StoredReplica stored(String name) {
    return catalog.getOrDefault(name, StoredReplica.NONE);
  }

  private synchronized int newRange() {
    return ++lastRange;
  }

  /** Makes all queued batches durable. Callers that arrive during a flush share the next one. */
  void flush() {
    writeQueued();
    var needed = writes;
    synchronized (flushLock) {
      if (flushedWrites < needed) {
        var included = writes;
        run(StorageEngine::flush);
        flushedWrites = included;
      }
    }
  }

  /**
   * Loads a copy into a new range, and then switches the replica to that range. Until then, and
   * after a crash, the replica keeps its data. Copies are loaded one at a time, to limit the load.
   */
  void replace(Replica replica, ReplicaCopy.Reader copy) throws IOException {
    synchronized (copyLock) {
      var range = call(store -> newRange());
      try (var loader = call(store -> store.load(range))) {
        loader.put(DISPOSABLE, new byte[0]);
        copy.forEach(loader::put);
        loader.finish();
      } catch (IOException | RuntimeException e) {
        run(store -> discard(store, range, changes -> {}));
        throw e;
      }
      switchTo(replica, copy.stored().withRange(range));
    }
  }

  private synchronized void switchTo(Replica replica, StoredReplica loaded) {
    var name = replica.name();
    var before = stored(name);
    if (before.lastBatch() >= loaded.lastBatch()) {
      run(
          store ->
              discard(store, loaded.range(), changes -> {})); // The log has overtaken the copy.
      return;
    }
    var key = StoredReplica.key(name);
    run(
        store ->
            discard(
                store,
                before.range(),
                changes -> {
                  changes.put(CATALOG, key, loaded.encode());
                  changes.delete(loaded.range(), DISPOSABLE);
                }));
    catalog.put(name, loaded);
    replica.stored(loaded.lastBatch());
  }

  synchronized Fence reassign(String name, GroupId group) {
    writeQueued();
    var before = stored(name);
    if (before.lastBatch() > 0) {
      record(name, new StoredReplica(before.range(), group, before.fence(), before.isCopy()));
    }
    return before.fence();
  }

  private void record(String name, StoredReplica replica) {
    write(changes -> changes.put(CATALOG, StoredReplica.key(name), replica.encode()));
    catalog.put(name, replica);
  }

  synchronized void erase(String name) {
    writeQueued();
    var key = StoredReplica.key(name);
    run(store -> discard(store, stored(name).range(), it -> it.delete(CATALOG, key)));
    catalog.remove(name);
  }

  synchronized void write(Consumer<StorageEngine.Changes> content) {
    run(store -> store.write(content));
    writes++;
  }

  /** Drops a replica's range. No later deletion would mark the data that its files still have. */
  private synchronized void discard(
      StorageEngine store, int range, Consumer<StorageEngine.Changes> catalogChange) {
    store.write(
        changes -> {
          catalogChange.accept(changes);
          marks.mark(range, Mutations.NONE, changes);
          if (range != StoredReplica.NONE.range()) {
            changes.put(range, DISPOSABLE, new byte[0]);
          }
        });
    drop(store, range);
  }

  private synchronized void drop(StorageEngine store, int range) {
    if (range != StoredReplica.NONE.range()) {
      store.drop(range);
      reclaimer.dropped(range);
    }
    writes++;
  }

  void reclaimSpace(LongSupplier nanoTime) {
    if (opened != null && !hasFailed()) {
      run(store -> reclaimer.compactDue(store::compact, nanoTime));
    }
  }

  // The archive.

  void release(Map<Long, Long> archived) {
    var total = 0L;
    for (var bytes = releaseSome(archived); bytes > 0; bytes = releaseSome(archived)) {
      total += bytes;
    }
    if (total > LARGE_RELEASE_BYTES) {
      reclaimer.dropped(Backlog.RANGE);
    }
  }

  private synchronized long releaseSome(Map<Long, Long> archived) {
    return call(store -> backlog.releaseSome(store, archived));
  }

  // Erasure and the scrub.

  synchronized Optional<PendingErasure> pendingErasure() {
    return marks.pending(catalog.values().stream().map(StoredReplica::range).toList());
  }

  synchronized StoreErasure beginErasure() {
    writeQueued();
    return new StoreErasure(this, marks, backlog);
  }

  /** Only damage fails this database: other errors of such a task lose no write. */
  void maintain(Consumer<StorageEngine> task) {
    try {
      task.accept(call(store -> store));
    } catch (StorageEngine.Damaged e) {
      throw fail(e);
    }
  }

  void markDamaged(String reason) {
    fail(call(store -> damaged(store, reason)));
  }

  /** Does nothing if another copy has replaced the one in {@code range}. */
  synchronized void confirmCopy(String name, int range) {
    if (stored(name).range() == range && stored(name).isCopy()) {
      record(name, stored(name).withCopy(false));
    }
  }

  synchronized PinnedView pin(ReplicaBinding source) {
    var view = new PinnedView(source, source.view(true));
    pinned.add(view);
    return view;
  }

  synchronized void unpin(PinnedView view) {
    pinned.remove(view);
  }
}
