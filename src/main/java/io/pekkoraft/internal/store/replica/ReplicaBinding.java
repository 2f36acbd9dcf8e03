package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerDiagnosis;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Connects one run of a peer to the data of its replica. After a failure it refuses everything, so
 * that no snapshot can cover a batch that was lost.
 */
final class ReplicaBinding implements DiskState, BatchQueue.Producer {
  private final Replica replica;
  private final LongSupplier spareBytes;
  private final Supplier<ReplicaCopier> copier;

  /** Fails when the replica may have lost writes. */
  private final FailureLatch database;

  /** Fails with the database, and also when only this run must end. */
  private final FailureLatch failure = new FailureLatch();

  private volatile GroupId group = GroupId.NONE;
  private volatile Optional<Listener> listener = Optional.empty();
  private volatile Set<PeerId> fullVoters = Set.of();
  private volatile boolean stopped;

  /** The last batch of the latest snapshot that the data was behind; 0 if there was none. */
  private volatile long missedBatch;

  private volatile Optional<String> divergence = Optional.empty();

  /** Whether the log has reached the stored batch, with the same digest. */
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
    // Stores nothing, but compares the stored data with the group and wakes the readers.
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

  /** Whether the database has failed during this run, so that its batches must not continue it. */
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

  /** Queues the batch that has led to {@code fence}. */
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
   * Whether the batch that has led to {@code applied} is the next one to store. A batch that is
   * replayed is not. Fails if the stored data does not result from this peer's log.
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
              + ", but the log continues with batch "
              + applied.lastBatch());
    }
    compareDigests(applied, stored);
    return !hasFailed() && applied.lastBatch() > stored.lastBatch();
  }

  /**
   * The data may be ahead of the log, whose batches are then skipped. Only the digest at the stored
   * batch shows that they are the same batches.
   */
  private void compareDigests(Fence applied, StoredReplica stored) {
    if (applied.lastBatch() != stored.lastBatch() || hasFailed()) {
      return;
    }
    matchesLog = applied.digest() == stored.fence().digest();
    if (!matchesLog) {
      divergence =
          Optional.of(
              "results from other batches than those of the log, up to batch "
                  + stored.lastBatch());
      mismatch(divergence.get());
    }
  }

  /**
   * Why the data must be given up. A rebuild does not start its peer, and keeps the data, which may
   * be the last copy.
   */
  Optional<String> divergence() {
    return divergence.filter(problem -> !group.equals(GroupId.NONE));
  }

  private void checkGroup(StoredReplica stored) {
    if (stored.lastBatch() > 0 && !group.equals(GroupId.NONE) && !stored.group().equals(group)) {
      mismatch(
          "belongs to the group with the id " + stored.group() + ", but the journal to " + group);
    }
  }

  private void mismatch(String problem) {
    fail(
        new StoreException(
            "The data of "
                + replica.name()
                + " in the event store "
                + problem
                + ". The journal and the event store of a node belong together: restore both from"
                + " the same backup, or replace the node."));
  }

  /**
   * @param withQueued whether the read handle must include the queued batches
   */
  ReplicaHandle handle(boolean withQueued) {
    // Until the log has confirmed the data, the queue may hold the batch that refutes it.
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

  /** See {@link ReplicaStore#read} and {@link #handle}. */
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

  /** The record after all batches that the peer has applied. */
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
  public void flush() {
    requireWorking();
    replica.flush();
    requireWorking(); // A batch that this run has refused is not in the flush.
  }

  /** Whether this run has found less data than its snapshot promises. */
  boolean hasMissedData() {
    return missedBatch > 0;
  }

  /** Checks the promise of a snapshot. */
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
              "Replica %s of the group with the id %s takes no copy from the group %s.",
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

  /** See {@link ReplicaStore#writeRefusal}. */
  Optional<String> writeRefusal() {
    return Optional.of(fullVoters)
        .filter(full -> !full.isEmpty())
        .map(full -> PeerDiagnosis.writesRefused(PeerId.sorted(full)))
        .map(problem -> "Replica " + replica.name() + " " + problem.description());
  }
}
