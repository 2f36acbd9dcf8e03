package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.StateSnapshots;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerDiagnosis;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Connects one <em>run</em> of a Raft peer, from its start until it stops, to the {@link Replica}
 * that holds its data. The binding queues the batches that the peer applies, and checks that the
 * stored data belongs to the peer's group and matches the peer's Raft log and snapshot.
 *
 * <p>A batch is a numbered, atomic set of puts and deletes. The state of the group's state machine
 * is a {@link Fence}, which contains the number of the last batch and a running hash of all
 * batches, the <em>digest</em>. A Raft snapshot contains the fence but none of the data. If the
 * database ends before the last batch of a snapshot, the replica therefore needs a <em>copy</em> of
 * the data from another node.
 *
 * <p>After a failure, the binding rejects all further reads, writes and flushes, and the restarted
 * peer receives a new binding. Otherwise the peer could take a snapshot that covers a batch that
 * the database has lost, and the batch would never be replayed from the log.
 */
final class ReplicaBinding implements DiskState, BatchQueue.Producer {
  private final Replica replica;
  private final LongSupplier spareBytes;
  private final Supplier<ReplicaCopier> copier;

  /**
   * Records whether the replica's database has failed during this run, and so may have lost writes.
   * A {@link FailureLatch} is a failure flag that is never reset. The replica reopens a failed
   * database with a new latch, but this run keeps the old latch and so stays failed.
   */
  private final FailureLatch database;

  /**
   * Records whether this run of the peer has failed and must stop. The run fails when the database
   * fails. It can also fail after errors that do not require reopening the database, such as a
   * failed read.
   */
  private final FailureLatch failure = new FailureLatch();

  private volatile GroupId group = GroupId.NONE;
  private volatile Optional<Listener> listener = Optional.empty();
  private volatile Set<PeerId> fullVoters = Set.of();
  private volatile boolean stopped;

  /**
   * The batch that a copy of the data from another node must at least reach, or 0 if this run has
   * needed no copy. Each time a snapshot is ahead of the stored data, this field is set to the
   * snapshot's last batch.
   */
  private volatile long missedBatch;

  private volatile Optional<String> divergence = Optional.empty();

  /**
   * True once the peer's log or snapshot has reached the last stored batch, and its digest at that
   * batch equals the stored digest. This confirms that the stored data results from the peer's log.
   */
  private volatile boolean matchesLog;

  ReplicaBinding(
      Replica replica,
      FailureLatch database,
      LongSupplier spareBytes,
      Supplier<ReplicaCopier> copier) {
    this.copier = copier;
    this.replica = replica;
    this.database = database;
    this.spareBytes = spareBytes;
    database.onFailure(failure::fail);
  }

  Replica replica() {
    return replica;
  }

  GroupId group() {
    return group;
  }

  @Override
  public void start(GroupId groupId, Listener peer) {
    group = groupId;
    listener = Optional.of(peer);
    failure.onFailure(cause -> listener.ifPresent(it -> it.failed(cause)));
    // Queue an empty batch. It stores nothing, but processing it checks that the stored data
    // belongs to this group, and wakes any readers that are waiting for a batch that the database
    // already contains.
    enqueue(Fence.INITIAL, Mutations.NONE);
  }

  @Override
  public void stop() {
    stopped = true;
    listener = Optional.empty();
    fullVoters = Set.of();
  }

  void fail(StoreException cause) {
    failure.fail(cause);
  }

  /**
   * Returns true if the database has failed during this run. The batches of this run must then not
   * be stored, because earlier batches may have been lost.
   */
  boolean hasLostWrites() {
    return database.hasFailed();
  }

  private boolean hasFailed() {
    return failure.hasFailed() || hasLostWrites();
  }

  void requireWorking() {
    failure.requireWorking();
    database.requireWorking();
  }

  // Batches.

  /**
   * Queues a batch for writing to the database.
   *
   * @param fence the group's fence after the batch
   */
  void enqueue(Fence fence, Mutations mutations) {
    replica.enqueue(new BatchQueue.Queued(this, fence, mutations));
  }

  @Override
  public boolean isLagging() {
    return replica.isQueueFullFor(this);
  }

  @Override
  public void caughtUp() {
    listener.ifPresent(Listener::caughtUp);
  }

  /**
   * Returns true if a queued batch is the next batch to store. Returns false for a replayed batch
   * that is already stored, and after a failure. If the method finds that the stored data does not
   * result from this peer's log, it fails this run.
   *
   * @param applied the group's fence after the queued batch
   * @param stored the replica's metadata record, which describes the data before the queued batch
   *     is stored
   */
  boolean isNext(Fence applied, StoredReplica stored) {
    if (hasLostWrites()) {
      return false;
    }
    checkGroup(stored);
    if (applied.lastBatch() > stored.lastBatch() + 1) {
      mismatch(
          "ends at batch "
              + stored.lastBatch()
              + ", but the Raft log continues with batch "
              + applied.lastBatch());
    }
    compareDigests(applied, stored);
    return !hasFailed() && applied.lastBatch() > stored.lastBatch();
  }

  /**
   * Compares the running hash from the log with the stored hash if both are at the same batch, and
   * fails this run if they differ. After a restart, the stored data may be ahead of the replayed
   * log, and the replayed batches are skipped. Only this comparison shows that the skipped batches
   * are the same as the stored batches.
   */
  private void compareDigests(Fence applied, StoredReplica stored) {
    if (applied.lastBatch() != stored.lastBatch() || hasFailed()) {
      return;
    }
    matchesLog = applied.digest() == stored.fence().digest();
    if (!matchesLog) {
      divergence =
          Optional.of(
              "results from other batches than those of the Raft log, up to batch "
                  + stored.lastBatch());
      mismatch(divergence.get());
    }
  }

  /**
   * Returns a description of the problem if {@link #compareDigests} has found that the stored data
   * differs from the peer's log, or empty otherwise. If there is a description, the database must
   * be marked as damaged.
   *
   * <p>The result is always empty if {@link #start} has not been called. This is the case during a
   * loss-of-quorum recovery, in which an operator creates a new group from this surviving replica.
   * The database is then not marked as damaged, because it may be the last copy of the data.
   */
  Optional<String> divergence() {
    return divergence.filter(problem -> !group.equals(GroupId.NONE));
  }

  private void checkGroup(StoredReplica stored) {
    if (stored.lastBatch() > 0 && !group.equals(GroupId.NONE) && !stored.group().equals(group)) {
      mismatch(
          "belongs to the group with the id "
              + stored.group()
              + ", but the Raft log belongs to the group with the id "
              + group);
    }
  }

  private void mismatch(String problem) {
    fail(
        new StoreException(
            "The data of "
                + replica.name()
                + " in the event store "
                + problem
                + ". The Raft logs and the event store of a node belong together: restore both from"
                + " the same backup, or replace the node."));
  }

  /**
   * Opens a read handle, or throws a {@link StoreException} if this run has failed.
   *
   * @param withQueued true if the handle must include the batches that are still queued
   */
  ReplicaHandle handle(boolean withQueued) {
    // Also store the queued batches if the data has not been matched against the log yet, because a
    // queued batch may reveal that the data differs from the log.
    if (withQueued || !matchesLog) {
      replica.writeQueued();
    }
    var handle = replica.handle(this);
    checkGroup(handle.stored());
    if (hasFailed()) {
      handle.close();
      requireWorking();
    }
    return handle;
  }

  /**
   * Runs {@code reader} on a read handle that includes at least {@code minBatch}, or throws a
   * {@link StoreException} if that batch has not been stored. See {@link ReplicaStore#read} and
   * {@link #handle}.
   */
  <T> T read(long minBatch, boolean withQueued, Function<ReadHandle, T> reader) {
    try (var handle = handle(withQueued)) {
      if (handle.lastBatch() < minBatch) {
        throw new StoreException(
            String.format(
                Locale.ROOT,
                "Replica %s has applied batch %d, but not yet batch %d. Try again shortly.",
                replica.name(),
                handle.lastBatch(),
                minBatch));
      }
      return reader.apply(handle);
    }
  }

  /**
   * Stores the queued batches and returns the replica's metadata record. Throws a {@link
   * StoreException} if this run has failed, for example because the data belongs to another group.
   */
  StoredReplica stored() {
    requireWorking();
    var stored = replica.stored();
    checkGroup(stored);
    requireWorking();
    return stored;
  }

  boolean isRunning() {
    return !stopped && !hasFailed() && !group.equals(GroupId.NONE);
  }

  Optional<BatchPosition> position() {
    return isRunning()
        ? Optional.of(BatchPosition.of(group.value(), stored().fence()))
        : Optional.empty();
  }

  // Snapshots and copies.

  @Override
  public boolean isWriteThrough() {
    return true;
  }

  @Override
  public boolean isExported() {
    return false;
  }

  /**
   * The data may be more recent than a snapshot, because it results from committed entries only.
   * Reading the fence throws {@link Behind} if the data is older; see {@link #requireStored}.
   */
  @Override
  public StateSnapshots open(StateSnapshots.Environment environment) {
    var fences = environment.ofObject();
    return new StateSnapshots() {
      @Override
      public Loaded load(SnapshotMeta meta) throws IOException {
        return fences.load(meta);
      }

      @Override
      public Loaded receive(SnapshotMeta meta) throws IOException {
        var loaded = fences.load(meta);
        flush(); // A restart from the snapshot relies on the data that was copied for it.
        return loaded;
      }

      @Override
      public SnapshotMeta take(CapturedState state, Bytes configuration) throws IOException {
        flush();
        return fences.take(state, configuration);
      }
    };
  }

  /** Makes the changes of all entries that have been applied or copied durable. */
  void flush() {
    requireWorking();
    replica.flush();
    // Check again, because this run may have failed during the flush. Its queued batches may then
    // not have been stored, so the flush must not report success.
    requireWorking();
  }

  /**
   * Returns true if this run has read a snapshot that covers more batches than the database
   * contained.
   */
  boolean hasMissedData() {
    return missedBatch > 0;
  }

  /**
   * Checks that the database contains all batches that a snapshot covers.
   *
   * @throws Behind if the database ends before the snapshot's last batch
   */
  void requireStored(Fence snapshot) throws Behind {
    var stored = stored();
    compareDigests(snapshot, stored);
    if (stored.lastBatch() < snapshot.lastBatch()) {
      missedBatch = snapshot.lastBatch();
      throw new Behind(
          "The event store has lost data: "
              + replica.name()
              + " ends at batch "
              + stored.lastBatch()
              + ", but its snapshot includes batch "
              + snapshot.lastBatch()
              + ".");
    }
  }

  void requireOwnGroup(Checkpoint checkpoint) {
    requireWorking();
    if (!checkpoint.replica().group().equals(group)) {
      throw new StoreException(
          String.format(
              Locale.ROOT,
              "Replica %s of the group with the id %s rejects a copy that comes from another group,"
                  + " with the id %s.",
              replica.name(),
              group,
              checkpoint.replica().group()));
    }
  }

  @Override
  public void requestCopy(PeerId leader) {
    copier.get().request(replica, leader, missedBatch);
  }

  @Override
  public Optional<CopyProgress> copyProgress() {
    return copier.get().progressOf(replica);
  }

  // Disk space.

  @Override
  public long spareBytes() {
    return spareBytes.getAsLong();
  }

  @Override
  public void refuseWrites(Set<PeerId> full) {
    fullVoters = full;
  }

  /**
   * Returns the reason why writes that add data must be rejected, or empty if these writes are
   * allowed. They are rejected while this peer, as the leader, finds that the group cannot form a
   * quorum without a voter whose disk is nearly full. See {@link ReplicaStore#writeRefusal}.
   */
  Optional<String> writeRefusal() {
    return Optional.of(fullVoters)
        .filter(full -> !full.isEmpty())
        .map(full -> PeerDiagnosis.writesRefused(PeerId.sorted(full)))
        .map(problem -> "Replica " + replica.name() + " " + problem.description());
  }
}
