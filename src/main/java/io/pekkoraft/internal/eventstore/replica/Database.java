package io.pekkoraft.internal.eventstore.replica;

import static io.pekkoraft.internal.eventstore.replica.StoredReplica.CATALOG;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.Workload;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.raft.persistence.DiskState;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Writes the batches of all replicas to the key-value store, from its opening to its first failed
 * write. A failure loses the unflushed batches, so the peers then restart with a new instance.
 *
 * <p>A thread that needs the queued batches writes them itself, and does not wait for the writer
 * thread. The same code therefore runs on the one thread of the simulator. The monitor of this
 * object orders the writes; peers never take it.
 *
 * <p>The engine has no log of its own, so a crash keeps the writes up to some moment. Each write
 * therefore leaves these invariants true:
 *
 * <ul>
 *   <li>A replica's range has exactly the batches up to the one in its catalog record. Data,
 *       record, backlogs and erasure marks change in one write.
 *   <li>Any other range of data is marked as {@link #DISPOSABLE}. Readers find a range only through
 *       the catalog, so none sees a partial copy.
 * </ul>
 *
 * <p>The fields in memory change before the write that stores them. That is safe only because a
 * failed write ends this instance.
 */
final class Database {
  /** After a release of this size, the backlog is compacted without waiting for new data. */
  private static final long LARGE_RELEASE_BYTES = 64 << 20;

  /** An empty range may seem that large, because sizes are estimated by blocks of files. */
  private static final long NEGLIGIBLE_BYTES = 1 << 20;

  /**
   * The first key of a range that is being dropped, or has one of the {@link PartialCopies}. That
   * the catalog lacks a range is not enough to drop it: the catalog may be what is damaged.
   */
  static final byte[] DISPOSABLE = {};

  private final Supplier<StorageEngine> opener;
  private final Executor writer;
  private final BiConsumer<Database, StoreException> onFailure;
  private final BatchQueue queue;
  private final SpaceReclaimer reclaimer;
  private final Backlog backlog;
  private final ErasureMarks marks = new ErasureMarks();
  private final Object flushLock = new Object();
  private final CopyBacklog copyBacklog;
  private final PartialCopies partialCopies;
  private final Map<String, StoredReplica> catalog = new TreeMap<>();
  private final List<PinnedView> pinned = new ArrayList<>();

  /** Only grows, so a range identifies one copy of a replica for as long as this instance runs. */
  private int lastRange = StoredReplica.NONE.range();

  private volatile StorageEngine opened;
  private volatile ScrubPosition scrubPosition;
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
    this.copyBacklog = new CopyBacklog(environment.spareBytes());
    this.writer = environment.writer();
    this.partialCopies = new PartialCopies(this, environment.readers().apply(Workload.COPY));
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

  void run(Consumer<StorageEngine> operation) {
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
      if (ranges.remove(CopyBacklog.RANGE)) {
        copyBacklog.load(store);
      }
      for (var range : ranges) {
        if (range == Backlog.RANGE) {
          backlog.load(store);
          continue;
        }
        lastRange = Math.max(lastRange, range);
        if (!used.contains(range)) {
          var mark = requireDisposable(store, range);
          if (mark.length > 0) {
            partialCopies.load(store, range, mark);
          } else {
            discard(store, range, changes -> {}); // A crash has interrupted a removal.
          }
        }
      }
      reclaimer.opened(lastRange);
      IntStream.rangeClosed(1, lastRange).forEach(range -> retryIfNotFreed(store, range));
      scrubPosition = new ScrubPosition(store, used);
      opened = store;
    }
    return opened;
  }

  private static byte[] requireDisposable(StorageEngine store, int range) {
    Optional<byte[]> mark;
    try (var view = store.view()) {
      mark = view.get(range, DISPOSABLE);
    }
    return mark.orElseThrow(
        () ->
            damaged(
                store,
                "the key range " + range + " has data, but the catalog names no replica for it"));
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
          if (copyBacklog.clearIfTooLarge()) {
            drop(store, CopyBacklog.RANGE);
          }
        });
    // Only after the write: a reader that is woken opens a view, which must have its batch.
    for (var batch : batches) {
      batch.source().markIfDiverged();
      var replica = batch.source().replica();
      replica.stored(stored(replica.name()).lastBatch());
      partialCopies.dropIfOvertaken(replica.name());
    }
  }

  private void addAll(List<BatchQueue.Queued> batches, StorageEngine.Changes changes) {
    var changed = new TreeSet<String>();
    for (var batch : batches) {
      var name = batch.source().replica().name();
      var stored = stored(name);
      if (batch.source().isNext(batch.fence(), stored)) {
        var range = stored.lastBatch() == 0 ? newRange() : stored.range();
        var isCopied = addBatch(batch, range, changes);
        catalog.put(
            name, new StoredReplica(range, batch.source().group(), batch.fence(), stored.isCopy()));
        changed.add(name);
        if (!isCopied) {
          backlog.add(batch, changes);
        }
        copyBacklog.add(batch, changes);
        for (var view : pinned) {
          view.record(batch);
        }
      }
    }
    changed.forEach(name -> changes.put(CATALOG, StoredReplica.key(name), stored(name).encode()));
  }

  /** Returns whether a regrouping has copied the batch from a group that the archive follows. */
  private boolean addBatch(BatchQueue.Queued batch, int range, StorageEngine.Changes changes) {
    var isCopied = new boolean[1];
    BiConsumer<byte[], Optional<byte[]>> regrouping =
        (key, value) -> {
          isCopied[0] |= Arrays.equals(key, RegroupingKeys.COPIED);
          if (Arrays.equals(key, RegroupingKeys.KEEP)) {
            copyBacklog.keepForRegrouping(
                batch.source().group().value(),
                value.map(it -> RegroupingKeys.Keep.decode(it).afterBatch()),
                changes);
          }
        };
    batch
        .mutations()
        .forEach(
            (key, value) -> {
              changes.put(range, key, value);
              if (RegroupingKeys.contains(key)) {
                regrouping.accept(key, Optional.of(value));
              }
            },
            key -> {
              changes.delete(range, key);
              noteDeletion(range, key, batch.mutations(), changes);
              if (RegroupingKeys.contains(key)) {
                regrouping.accept(key, Optional.empty());
              }
            });
    return isCopied[0];
  }

  /** Has the files rewritten some time after a key is deleted, unless it had nothing to erase. */
  void noteDeletion(int range, byte[] key, Mutations batch, StorageEngine.Changes changes) {
    if (!RegroupingKeys.contains(key) || RegroupingKeys.isPosition(key)) {
      reclaimer.deletingIn(range);
      marks.mark(range, batch, changes);
    }
  }

  StoredReplica stored(String name) {
    return catalog.getOrDefault(name, StoredReplica.NONE);
  }

  synchronized int newRange() {
    return ++lastRange;
  }

  /** Makes all queued batches durable. Callers that arrive during a flush share the next one. */
  void flush() {
    writeQueued();
    var needed = writes;
    synchronized (flushLock) {
      if (flushedWrites < needed) {
        var included = writes; // Read first: the flush may miss a write that runs beside it.
        run(StorageEngine::flush);
        flushedWrites = included;
      }
    }
  }

  // Copies.

  PartialCopies copies() {
    return partialCopies;
  }

  Optional<CopyPart.Position> partialCopy(String name) {
    return call(store -> partialCopies.find(name).map(PartialCopy::position));
  }

  /** The replicas that have data or a partial copy. */
  synchronized Set<String> replicaNames() {
    var names = new TreeSet<>(call(StoredReplica::listAll).keySet());
    names.addAll(partialCopies.names());
    return names;
  }

  long size(int range) {
    return call(store -> store.estimateSize(range));
  }

  synchronized long sizeOf(String name) {
    return stored(name).lastBatch() == 0 ? 0 : size(stored(name).range());
  }

  int percentBefore(int range, Bytes key) {
    long before = call(store -> store.estimateSize(range, key.toArray()));
    return (int) Math.min(100, 100 * before / Math.max(1, size(range)));
  }

  /** See {@link DiskState#keepChanges}. */
  void keepForCopies(long group, long after) {
    if (setNeed(group, after)) {
      // Or a crash would forget the need, and the replay of the log would keep no batches.
      flush();
    }
    release(copyBacklog.batches(), copyBacklog::unneeded);
  }

  /** Returns whether the store has begun to keep the group's batches. */
  private synchronized boolean setNeed(long group, long after) {
    var holder = new CopyBacklog.Holder(group, /* isRegrouping= */ false);
    boolean wasKeeping = call(store -> copyBacklog.isKeeping(holder));
    if (after == CopyCursor.KEEP_NONE) {
      if (wasKeeping) {
        write(changes -> copyBacklog.end(holder, changes));
      }
      return false;
    }
    if (!wasKeeping) {
      write(changes -> copyBacklog.begin(holder, changes));
    }
    copyBacklog.keep(holder, after);
    return !wasKeeping;
  }

  private synchronized void endIdleCopies(long nowNanos) {
    partialCopies.dropIdle(nowNanos);
    copyBacklog
        .expired(nowNanos)
        .forEach(holder -> write(changes -> copyBacklog.end(holder, changes)));
  }

  /**
   * One write names the new range in the catalog, and makes the old one disposable. A crash thus
   * leaves the replica with one of the two, and never with less than it had.
   */
  synchronized void switchTo(Replica replica, StoredReplica loaded) {
    var name = replica.name();
    var before = stored(name);
    if (before.lastBatch() >= loaded.lastBatch()) {
      run(
          store ->
              discard(store, loaded.range(), changes -> {})); // The log has overtaken the copy.
      return;
    }
    var key = StoredReplica.key(name);
    // The replica never applies the batch with which a regrouping has asked for its batches.
    var keptAfter =
        get(loaded.range(), RegroupingKeys.KEEP)
            .map(it -> RegroupingKeys.Keep.decode(it).afterBatch());
    run(
        store ->
            discard(
                store,
                before.range(),
                changes -> {
                  changes.put(CATALOG, key, loaded.encode());
                  changes.delete(loaded.range(), DISPOSABLE);
                  copyBacklog.keepForRegrouping(loaded.group().value(), keptAfter, changes);
                }));
    catalog.put(name, loaded);
    replica.stored(loaded.lastBatch());
  }

  private Optional<byte[]> get(int range, byte[] key) {
    return call(
        store -> {
          try (var view = store.view()) {
            return view.get(range, key);
          }
        });
  }

  /** Binds the data to the group that a recovery has founded from it, and returns its fence. */
  synchronized Fence reassign(String name, GroupId group) {
    writeQueued();
    partialCopies.drop(name); // It has another history, in which an erasure would not look.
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
    partialCopies.drop(name);
    var key = StoredReplica.key(name);
    run(
        store ->
            discard(
                store,
                stored(name).range(),
                it -> {
                  it.delete(CATALOG, key);
                  copyBacklog.endAll(stored(name).group().value(), it);
                }));
    catalog.remove(name);
  }

  synchronized void write(Consumer<StorageEngine.Changes> content) {
    run(store -> store.write(content));
    writes++;
    reclaimer.written();
  }

  /** Drops a replica's range. No later deletion would mark the data that its files still have. */
  synchronized void discard(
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
      endIdleCopies(nanoTime.getAsLong());
      release(copyBacklog.batches(), copyBacklog::unneeded);
      run(
          store ->
              reclaimer.compactDue(
                  ranges -> {
                    store.compact(ranges);
                    ranges.forEach(range -> retryIfNotFreed(store, range));
                  },
                  nanoTime));
    }
  }

  /** An open view keeps the data of a dropped range, and a crash forgets its compaction. */
  private synchronized void retryIfNotFreed(StorageEngine store, int range) {
    var isDropped =
        0 < range
            && range <= lastRange
            && !partialCopies.ranges().contains(range)
            && catalog.values().stream().noneMatch(replica -> replica.range() == range);
    if (isDropped && store.estimateSize(range) > NEGLIGIBLE_BYTES) {
      reclaimer.notFreed(range);
    }
  }

  // The archive.

  void release(Map<Long, Long> archived) {
    release(
        backlog,
        () -> {
          var unneeded = new TreeMap<>(archived);
          // The archive may have yet to reach the new groups of a regrouping.
          catalog.values().forEach(replica -> unneeded.putIfAbsent(replica.group().value(), 0L));
          return unneeded;
        });
  }

  /** In small steps, each of which takes the monitor, so that the writes go on meanwhile. */
  private void release(Backlog from, Supplier<Map<Long, Long>> unneeded) {
    var total = 0L;
    for (var bytes = releaseSome(from, unneeded); bytes > 0; bytes = releaseSome(from, unneeded)) {
      total += bytes;
    }
    if (total > LARGE_RELEASE_BYTES) {
      reclaimer.dropped(from.range());
    }
  }

  private synchronized long releaseSome(Backlog from, Supplier<Map<Long, Long>> unneeded) {
    return call(store -> from.releaseSome(store, unneeded.get()));
  }

  // Erasure and the scrub.

  synchronized Optional<PendingErasure> pendingErasure() {
    var inUse = new ArrayList<>(partialCopies.ranges());
    catalog.values().forEach(replica -> inUse.add(replica.range()));
    return marks.pending(inUse);
  }

  /** Writes the queue first, so that the marks include each deletion that a peer has applied. */
  synchronized StoreErasure beginErasure() {
    writeQueued();
    return new StoreErasure(this, marks, backlog, copyBacklog.batches());
  }

  /** Only damage fails this database: other errors of such a task lose no write. */
  void maintain(Consumer<StorageEngine> task) {
    try {
      task.accept(call(store -> store));
    } catch (StorageEngine.Damaged e) {
      throw fail(e);
    }
  }

  ScrubPosition scrubPosition() {
    return call(store -> scrubPosition);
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

  /** The monitor lets no batch be stored between the view and the start of its recording. */
  synchronized PinnedView pinAndRecord(ReplicaBinding source) {
    var view = source.pin();
    pinned.add(view);
    return view;
  }

  synchronized void unpin(PinnedView view) {
    pinned.remove(view);
  }
}
