package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Executor;

/**
 * Stores the committed batches of all replicas of a node in its {@link Database}.
 *
 * <p>A peer must not wait for the disk, so applying a batch only puts it into a queue. A background
 * thread later stores the whole queue in one atomic write. Any other thread that needs the queued
 * batches, such as a reader, calls {@link #writeQueued} itself instead of waiting for that thread.
 * The same code therefore also runs on the single thread of the simulator.
 *
 * <p>Thread-safe. The queue has a lock of its own; the monitor of the database guards the rest.
 */
final class BatchWriter {
  private final Database database;
  private final ReplicaCatalog catalog;
  private final KeyRanges ranges;
  private final BatchRetention retention;
  private final PartialCopies partialCopies;
  private final Executor background;
  private final BatchQueue queue;

  /** The open views that are told of each stored batch, for a comparison between replicas. */
  private final List<PinnedView> recordingViews = new ArrayList<>();

  BatchWriter(
      Database database,
      ReplicaCatalog catalog,
      KeyRanges ranges,
      BatchRetention retention,
      PartialCopies partialCopies,
      NodeStore.Environment environment) {
    this.database = database;
    this.catalog = catalog;
    this.ranges = ranges;
    this.retention = retention;
    this.partialCopies = partialCopies;
    this.background = environment.writer();
    this.queue = new BatchQueue(environment.maxQueuedBytes());
  }

  /** See {@link BatchQueue#isFullFor}. Does not block. */
  boolean isQueueFullFor(ReplicaBinding source) {
    return queue.isFullFor(source);
  }

  /** Queues a batch. The first batch in the queue schedules the write for all. Does not block. */
  void enqueue(BatchQueue.Queued batch) {
    if (queue.add(batch)) {
      background.execute(this::writeInBackground);
    }
  }

  private void writeInBackground() {
    try {
      writeQueued();
    } catch (StoreException e) {
      database.stopPeers(e); // A peer that was just starting may have missed an earlier failure.
    }
  }

  /** Stores all queued batches in one atomic write, and wakes the readers that wait for them. */
  void writeQueued() {
    synchronized (database) {
      var batches = queue.takeAll();
      database.run(
          engine -> {
            if (!batches.isEmpty()) {
              engine.write(changes -> addAll(batches, changes));
              database.afterWrite();
            }
            retention.dropIfTooLarge(engine);
          });
      // This must follow the write: a reader that is woken expects to find its batch in the engine.
      for (var batch : batches) {
        batch.source().markIfDiverged();
        var replica = batch.source().replica();
        replica.stored(catalog.get(replica.name()).lastBatch());
        partialCopies.dropIfOvertaken(replica.name());
      }
    }
  }

  /** Skips the batches that are stored already, which a peer applies again after a restart. */
  private void addAll(List<BatchQueue.Queued> batches, StorageEngine.Changes changes) {
    var changedReplicas = new TreeSet<String>();
    for (var batch : batches) {
      var name = batch.source().replica().name();
      var stored = catalog.get(name);
      if (batch.source().isNext(batch.fence(), stored)) {
        var range = stored.lastBatch() == 0 ? ranges.allocate() : stored.range();
        addMutations(batch, range, changes);
        catalog.putInMemory(
            name, new StoredReplica(range, batch.source().group(), batch.fence(), stored.isCopy()));
        changedReplicas.add(name);
        retention.add(batch, changes);
        for (var view : recordingViews) {
          view.record(batch);
        }
      }
    }
    changedReplicas.forEach(name -> catalog.addRecord(name, changes));
  }

  private void addMutations(BatchQueue.Queued batch, int range, StorageEngine.Changes changes) {
    batch
        .mutations()
        .forEach(
            (key, value) -> changes.put(range, key, value),
            key -> {
              changes.delete(range, key);
              ranges.noteDeletion(range, key, batch.mutations(), changes);
            });
  }

  /**
   * Opens a view of a replica that also records the batches after it. The monitor ensures that no
   * batch is stored between the opening and the start of the recording.
   */
  PinnedView pinAndRecord(ReplicaBinding source) {
    synchronized (database) {
      var view = source.pin();
      recordingViews.add(view);
      return view;
    }
  }

  void stopRecording(PinnedView view) {
    synchronized (database) {
      recordingViews.remove(view);
    }
  }
}
