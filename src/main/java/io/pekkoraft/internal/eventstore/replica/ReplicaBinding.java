package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.persistence.DiskState;
import io.pekkoraft.internal.raft.rules.snapshot.CopyCursor;
import io.pekkoraft.internal.raft.serialization.RaftCbor;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/**
 * Connects one run of a peer to the data of its replica. After a failure it refuses everything, so
 * that no checkpoint can cover a batch that was lost.
 */
final class ReplicaBinding implements DiskState {
  private final Replica replica;
  private final Database database;
  private final NodeStore.Environment environment;
  private final IncomingCopies incomingCopies;
  private final CopySender sender;
  private volatile GroupId group = GroupId.NONE;
  private volatile Optional<Listener> listener = Optional.empty();
  private volatile Optional<StoreException> failure = Optional.empty();
  private volatile Set<PeerId> fullVoters = Set.of();
  private volatile boolean stopped;
  private volatile boolean hasMissedData;
  private volatile Optional<String> divergence = Optional.empty();

  /** Whether the log has reached the stored batch, with the same digest. */
  private volatile boolean matchesLog;

  /** No checkpoint of this run includes a later batch. */
  private volatile long checkpointBatch;

  ReplicaBinding(
      Replica replica,
      Database database,
      NodeStore.Environment environment,
      IncomingCopies incomingCopies) {
    this.replica = replica;
    this.database = database;
    this.environment = environment;
    this.incomingCopies = incomingCopies;
    this.sender = new CopySender(this, environment.copyThrottle());
  }

  Replica replica() {
    return replica;
  }

  Database database() {
    return database;
  }

  GroupId group() {
    return group;
  }

  @Override
  public void start(GroupId groupId, Listener peer) {
    group = groupId;
    listener = Optional.of(peer);
    failure.ifPresent(peer::failed);
    // Stores nothing, but compares the stored data with the group and wakes the readers.
    enqueue(Fence.INITIAL, Mutations.NONE);
  }

  @Override
  public void stop() {
    stopped = true;
    copyEnded();
    listener = Optional.empty();
    fullVoters = Set.of();
  }

  void fail(StoreException cause) {
    if (failure.isEmpty()) {
      failure = Optional.of(cause);
      listener.ifPresent(peer -> peer.failed(cause));
    }
  }

  private void requireWorking() {
    if (failure.isPresent()) {
      throw new StoreException(failure.get().getMessage(), failure.get());
    }
  }

  // Batches.

  /** Queues the batch that has led to {@code fence}. */
  void enqueue(Fence fence, Mutations mutations) {
    database.batches().enqueue(new BatchQueue.Queued(this, fence, mutations));
  }

  @Override
  public boolean isLagging() {
    return database.batches().isQueueFullFor(this);
  }

  void caughtUp() {
    listener.ifPresent(Listener::caughtUp);
  }

  /**
   * Whether the batch that has led to {@code applied} is the next one to store. A batch that is
   * replayed is not. Fails if the stored data does not result from this peer's log.
   */
  boolean isNext(Fence applied, StoredReplica stored) {
    checkGroup(stored);
    if (applied.lastBatch() > stored.lastBatch() + 1) {
      mismatch(
          "ends at batch "
              + stored.lastBatch()
              + ", but the log continues with batch "
              + applied.lastBatch());
    }
    compareDigests(applied, stored);
    return failure.isEmpty() && applied.lastBatch() > stored.lastBatch();
  }

  /**
   * The data may be ahead of the log, whose batches are then skipped. Only the digest at the stored
   * batch shows that they are the same batches.
   */
  private void compareDigests(Fence applied, StoredReplica stored) {
    if (applied.lastBatch() != stored.lastBatch() || failure.isPresent()) {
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

  /** A rebuild does not start its peer, and keeps the data, which may be the last copy. */
  void markIfDiverged() {
    if (!group.equals(GroupId.NONE)) {
      divergence.ifPresent(this::markDamaged);
    }
  }

  void markDamaged(String problem) {
    database.markDamaged("the data of " + replica.name() + " " + problem);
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
   * @param withQueued whether the view must include the queued batches
   */
  ReplicaView view(boolean withQueued) {
    // Until the log has confirmed the data, the queue may hold the batch that refutes it.
    if (withQueued || !matchesLog) {
      database.batches().writeQueued();
    }
    var view = new ReplicaView(database.view(), replica.name(), this::readFailed);
    checkGroup(view.stored());
    if (failure.isPresent()) {
      view.close();
      requireWorking();
    }
    return view;
  }

  /** A view of all batches that the peer has applied. */
  PinnedView pin() {
    return new PinnedView(this, view(true));
  }

  /**
   * A failed read loses no write, so it stops only this peer, unless the shared files are wrong.
   */
  private void readFailed(StoreException cause) {
    fail(cause);
    if (cause.isDamage()) {
      database.fail(cause.getCause());
    }
  }

  private StoredReplica stored() {
    try (var view = view(true)) {
      return view.stored();
    }
  }

  Optional<BatchPosition> position() {
    return stopped || failure.isPresent() || group.equals(GroupId.NONE)
        ? Optional.empty()
        : Optional.of(BatchPosition.of(group.value(), stored().fence()));
  }

  // Checkpoints and copies.

  @Override
  public void flush() {
    database.flush();
    requireWorking(); // A batch that this run has refused is not in the flush.
    checkpointBatch = Math.max(checkpointBatch, replica.lastStored());
  }

  /** Whether this run has found less data than its checkpoint promises. */
  boolean hasMissedData() {
    return hasMissedData;
  }

  /** Checks the promise of a checkpoint. */
  void requireStored(Fence checkpoint) throws IOException {
    var stored = stored();
    checkpointBatch = Math.max(checkpointBatch, checkpoint.lastBatch());
    compareDigests(checkpoint, stored);
    if (stored.lastBatch() < checkpoint.lastBatch()) {
      hasMissedData = true;
      throw new IOException(
          "The event store has lost data: "
              + replica.name()
              + " ends at batch "
              + stored.lastBatch()
              + ", but its checkpoint includes batch "
              + checkpoint.lastBatch()
              + ".");
    }
  }

  @Override
  public void keepChanges(long after) {
    if (after == CopyCursor.KEEP_NONE) {
      sender.forget();
    }
    database.retention().keepForCopies(group.value(), after);
  }

  @Override
  public Bytes readPart(Bytes checkpoint, Optional<CopyCursor> cursor, int newBytes) {
    requireWorking();
    var part = sender.next(cursor.map(it -> CopyPart.Position.decode(it.position())), newBytes);
    return Bytes.wrap(RaftCbor.write(part.withCheckpoint(checkpoint, checkpointBatch)));
  }

  @Override
  public void readAhead(int newBytes) {
    sender.readAhead(newBytes);
  }

  @Override
  public Copy storePart(Bytes content) {
    var part = RaftCbor.read(content, CopyPart.class);
    // A replica that has the batches of the checkpoint needs no keys: data may be ahead of it.
    if (stored().lastBatch() < part.checkpointBatch()) {
      var cursor = database.partialCopies().receive(replica, part);
      if (cursor.isPresent()) {
        return new Copy.Partial(cursor.get());
      }
    }
    flush(); // The peer now commits the checkpoint, which promises that the data is durable.
    return new Copy.Complete(part.checkpoint());
  }

  // Disk space.

  @Override
  public boolean admitCopy(long bytes, long nowNanos) {
    return incomingCopies.admit(replica.name(), bytes, nowNanos);
  }

  @Override
  public void copyEnded() {
    incomingCopies.ended(replica.name());
  }

  @Override
  public long spareBytes() {
    return environment.spareBytes().getAsLong();
  }

  @Override
  public void refuseWrites(Set<PeerId> full) {
    fullVoters = full;
  }

  Set<PeerId> fullVoters() {
    return fullVoters;
  }
}
