package io.pekkoraft.internal.eventstore.replica;

import static io.pekkoraft.internal.eventstore.replica.StoredReplica.CATALOG;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.eventstore.Workload;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The storage engine (RocksDB) in which a node keeps the data of all its replicas, from its opening
 * until its first failure. This class opens the engine, orders the writes, and makes them durable.
 * Its parts decide what is written:
 *
 * <ul>
 *   <li>{@link BatchWriter} stores the batches of puts and deletes that Raft has committed. It
 *       queues them first, so that a peer never waits for the disk.
 *   <li>{@link ReplicaCatalog} records which key range holds a replica, and up to which batch.
 *   <li>{@link KeyRanges} hands out key ranges, deletes them, and frees their disk space. A key
 *       range is a numbered key prefix.
 *   <li>{@link PartialCopies} receives the data of replicas from other nodes.
 *   <li>{@link BatchRetention} keeps recent batches for the archive and for outgoing copies.
 * </ul>
 *
 * <p><b>Crashes.</b> The engine runs without a write-ahead log, because the Raft log already is
 * one. A crash therefore loses some of the latest writes, and any write may turn out to be the last
 * that survives. So the data of a batch and all records about it go into one atomic write. Example:
 * a replica was flushed at batch 100, and had reached batch 120 at the crash. If the catalog then
 * says 110, the data is exactly that after batch 110, and the Raft log supplies 111 to 120 again.
 *
 * <p><b>Failures.</b> A failed write is treated like a crash: this instance refuses all further
 * calls, all its peers stop, and {@link NodeStore} opens a new instance for their restart. That is
 * why the parts may change their fields before the write that stores the change, and never undo it.
 *
 * <p><b>Locks.</b> The monitor of this object orders all writes, and guards the fields of all
 * parts. It is held during I/O, so the actor of a peer never takes it. It is taken after the
 * monitor of a {@link PartialCopy} or {@link PinnedView}, and before the locks of {@link NodeStore}
 * and of the engine. See "Lock order" in docs/internals/architecture.md.
 */
final class Database {
  private final Supplier<StorageEngine> opener;
  private final BiConsumer<Database, StoreException> onFailure;
  private final ErasureMarks erasureMarks = new ErasureMarks();
  private final SpaceReclaimer reclaimer;
  private final KeyRanges ranges;
  private final BatchRetention retention;
  private final ReplicaCatalog catalog;
  private final PartialCopies partialCopies;
  private final BatchWriter batches;

  /** Null until the engine is open and all parts have loaded their state from it. */
  private volatile StorageEngine opened;

  /** Set before {@link #opened}. */
  private volatile ScrubPosition scrubPosition;

  /** Once present, it never becomes empty again. */
  private volatile Optional<StoreException> failure = Optional.empty();

  /** The number of writes so far. It changes under the monitor. */
  private volatile long writes;

  /** Lets one flush run at a time. It is held without the monitor, so writes go on meanwhile. */
  private final Object flushLock = new Object();

  /** How many of the {@link #writes} are known to be durable. Guarded by {@link #flushLock}. */
  private long flushedWrites;

  /**
   * @param opener is called at the first use, so that this constructor does not block
   * @param onFailure stops the peers; it may be called more than once
   */
  Database(
      Supplier<StorageEngine> opener,
      NodeStore.Environment environment,
      Backlog forArchive,
      BiConsumer<Database, StoreException> onFailure) {
    this.opener = opener;
    this.onFailure = onFailure;
    this.reclaimer = new SpaceReclaimer(environment.spareBytes());
    this.ranges = new KeyRanges(this, erasureMarks, reclaimer);
    this.retention = new BatchRetention(this, ranges, forArchive, environment.spareBytes());
    this.catalog = new ReplicaCatalog(this, ranges, retention);
    this.partialCopies = new PartialCopies(this, environment.readers().apply(Workload.QUERY));
    this.batches = new BatchWriter(this, catalog, ranges, retention, partialCopies, environment);
  }

  BatchWriter batches() {
    return batches;
  }

  ReplicaCatalog catalog() {
    return catalog;
  }

  KeyRanges ranges() {
    return ranges;
  }

  PartialCopies partialCopies() {
    return partialCopies;
  }

  BatchRetention retention() {
    return retention;
  }

  /** Where the background check for damaged data continues. */
  ScrubPosition scrubPosition() {
    return call(engine -> scrubPosition);
  }

  // Opening and failing.

  /** Runs an operation on the engine, which it opens if necessary. Any exception is final. */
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

  /** Like {@link #call}, for an operation without a result. */
  void run(Consumer<StorageEngine> operation) {
    call(
        engine -> {
          operation.accept(engine);
          return engine;
        });
  }

  /**
   * Like {@link #run}, for a background task that verifies or rewrites files. Such a task loses no
   * write when it fails, so the database fails with it only if it has found damaged data.
   */
  void runMaintenance(Consumer<StorageEngine> task) {
    try {
      task.accept(call(engine -> engine));
    } catch (StorageEngine.Damaged e) {
      throw fail(e);
    }
  }

  /** The parts get the engine as an argument here, because {@link #call} would open it again. */
  private synchronized StorageEngine open() {
    if (opened == null) {
      var engine = opener.get();
      catalog.load(engine);
      var cataloged = new TreeSet<>(List.of(CATALOG, StoredReplica.NONE.range()));
      cataloged.addAll(catalog.ranges());
      var found = new TreeSet<>(engine.ranges());
      if (found.remove(ErasureMarks.RANGE)) {
        erasureMarks.load(engine);
      }
      found.removeIf(range -> retention.load(engine, range));
      ranges.recover(engine, found, cataloged, partialCopies);
      scrubPosition = new ScrubPosition(engine, cataloged);
      opened = engine;
    }
    return opened;
  }

  boolean hasFailed() {
    return failure.isPresent();
  }

  /** Ends this instance and stops its peers. Returns the exception for the caller to throw. */
  StoreException fail(Throwable e) {
    var cause =
        new StoreException(
            e instanceof StorageEngine.Failure ? e.getMessage() : "The event store failed: " + e,
            e);
    failure = Optional.of(cause);
    stopPeers(cause);
    return cause;
  }

  void stopPeers(StoreException cause) {
    onFailure.accept(this, cause);
  }

  /** Like {@link #fail}, but the files also stay unusable after a restart. */
  void markDamaged(String reason) {
    fail(call(engine -> markDamaged(engine, reason)));
  }

  static StorageEngine.Damaged markDamaged(StorageEngine engine, String reason) {
    engine.markDamaged(reason);
    return new StorageEngine.Damaged("The event store is damaged: " + reason + ".");
  }

  // Reading, writing and flushing.

  /** A consistent snapshot of the engine. It lacks the batches that are still queued. */
  StorageEngine.View view() {
    return call(StorageEngine::view);
  }

  /** Writes changes atomically. They are durable after the next {@link #flush}. */
  synchronized void write(Consumer<StorageEngine.Changes> content) {
    run(engine -> engine.write(content));
    afterWrite();
  }

  /** Counts a write, so that the next flush is not skipped. The caller holds the monitor. */
  void afterWrite() {
    writes++;
    reclaimer.written();
  }

  /**
   * Makes all earlier writes and all queued batches durable. The callers that arrive during a flush
   * share the next one.
   */
  void flush() {
    batches.writeQueued();
    var needed = writes;
    synchronized (flushLock) {
      if (flushedWrites < needed) {
        var included = writes; // Read first, because the flush may miss a concurrent write.
        run(StorageEngine::flush);
        flushedWrites = included;
      }
    }
  }

  // Operations that span several parts.

  /** The replicas that have data or an unfinished copy. */
  synchronized Set<String> replicaNames() {
    var names = new TreeSet<>(call(StoredReplica::listAll).keySet());
    names.addAll(partialCopies.names());
    return names;
  }

  /** The key ranges of all replicas and unfinished copies. */
  synchronized List<Integer> rangesInUse() {
    var inUse = new ArrayList<>(partialCopies.ranges());
    inUse.addAll(catalog.ranges());
    return inUse;
  }

  /**
   * Hands the data of a replica to the new Raft group that an operator founds from it after the
   * loss of a quorum, and returns the fence after its last batch. An unfinished copy is dropped: it
   * comes from the old group, so the deletions of the new one would never reach it.
   */
  synchronized Fence reassign(String name, GroupId group) {
    batches.writeQueued();
    partialCopies.drop(name);
    return catalog.reassign(name, group);
  }

  /** Deletes a replica. Its queued batches are written first, so that none arrives afterwards. */
  synchronized void deleteReplica(String name) {
    batches.writeQueued();
    partialCopies.drop(name);
    catalog.delete(name);
  }

  /** Deletes what abandoned copies have left, and runs the compactions that are due. */
  void reclaimSpace(LongSupplier nanoTime) {
    if (opened != null && !hasFailed()) {
      endIdleCopies(nanoTime.getAsLong());
      retention.releaseCopied();
      ranges.compactDue(nanoTime);
    }
  }

  private synchronized void endIdleCopies(long nowNanos) {
    partialCopies.dropIdle(nowNanos);
    retention.endIdleCopies(nowNanos);
  }

  /** Describes the deletions whose data may still be in the engine's files, if there are any. */
  synchronized Optional<PendingErasure> pendingErasure() {
    return erasureMarks.pending(rangesInUse());
  }

  /**
   * Begins to remove deleted data from the files. The queued batches are written first, so that the
   * erasure covers each deletion that a peer has applied.
   */
  synchronized StoreErasure beginErasure() {
    batches.writeQueued();
    return new StoreErasure(this, erasureMarks, retention.forArchive(), retention.forCopies());
  }
}
