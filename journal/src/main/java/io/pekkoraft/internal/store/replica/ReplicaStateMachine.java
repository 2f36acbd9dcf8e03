package io.pekkoraft.internal.store.replica;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.rules.apply.NonBlockingStateMachine;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.store.replica.ReplicaCommand.BeginEpoch;
import io.pekkoraft.internal.store.replica.ReplicaCommand.ReadFence;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.Serialization;

/**
 * The Raft state machine of an event group, which is a Raft group that stores a share of the event
 * store's entities.
 *
 * <p>Writes reach the log as batches of puts and deletes. The in-memory state is only the {@link
 * Fence}, which rejects a batch that is out of sequence or whose proposer has been replaced. The
 * data itself is in the database of the local {@link Replica}. Applying an accepted batch only
 * queues it for that database, and performs no I/O.
 */
public final class ReplicaStateMachine extends MovableStateMachine<Fence>
    implements NonBlockingStateMachine {
  /**
   * An upper bound on the number of bytes that a serialized batch command uses in addition to its
   * mutations.
   */
  private static final int MAX_HEADER_BYTES = 1024;

  private ReplicaBinding data;

  /**
   * Returns the maximum {@link Mutations#size}, in bytes, of a batch for a peer with these
   * settings.
   */
  public static int maxBatchBytes(PeerSettings settings) {
    var limits = settings.proposals();
    return (int)
            Math.min(
                limits.maxCommandBytes() + DiskState.COMMAND_ALLOWANCE, limits.maxPendingBytes())
        - MAX_HEADER_BYTES;
  }

  @Override
  public Optional<DiskState> attach(ActorSystem<?> system, String group, PeerId peer) {
    return Optional.of(attach(NodeStore.get(system), group, peer));
  }

  /**
   * Attaches this state machine to a replica in the given store. The store does not have to belong
   * to an actor system.
   */
  public DiskState attach(NodeStore store, String group, PeerId peer) {
    data = store.replica(group, peer).attach();
    return data;
  }

  @Override
  public void erase(ActorSystem<?> system, String group, PeerId peer) {
    NodeStore.ifUsed(system).ifPresent(store -> store.erase(group, peer));
  }

  @Override
  public Fence reassignTo(GroupId group) {
    return data.replica().reassign(group, data.hasMissedData()).inNewGroup();
  }

  @Override
  public Fence emptyState() {
    return Fence.INITIAL;
  }

  @Override
  public CommandHandler<Fence> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Batch.class, this::onBatch)
        .onCommand(BeginEpoch.class, (fence, claim) -> become(fence.claimed()))
        .build();
  }

  private Effect<Fence, Fence> onBatch(Fence fence, Batch batch) {
    if (!fence.accepts(batch)) {
      return Effect().reply(fence);
    }
    var next = fence.after(batch);
    data.enqueue(next, batch.mutations());
    return become(next);
  }

  private Effect<Fence, Fence> become(Fence next) {
    return Effect().persist(next).thenReply(next);
  }

  @Override
  public QueryHandler<Fence> queryHandler() {
    return newQueryHandlerBuilder().onQuery(ReadFence.class, (fence, query) -> fence).build();
  }

  @Override
  public SnapshotFormat<Fence> snapshotFormat(Serialization serialization) {
    return new FenceFormat(() -> data);
  }
}
