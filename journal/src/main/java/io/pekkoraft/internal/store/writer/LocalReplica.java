package io.pekkoraft.internal.store.writer;

import io.pekkoraft.Command;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.replica.ReplicaStore;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The writer's access to the Raft peer of its group in this actor system, and to that peer's stored
 * data. The writer ({@link WriterActor}) handles the requests for one group of the event store
 * while the local peer is the leader. Each callback is called once, on an arbitrary thread, with
 * either a result or a failure.
 */
public interface LocalReplica {
  /**
   * Proposes a command to this peer. The command is neither retried nor redirected to another peer.
   * Commands are proposed in the order of the calls.
   */
  void propose(Command<Fence> command, BiConsumer<@Nullable Fence, @Nullable Throwable> callback);

  /**
   * Performs a linearizable read of the group's {@link Fence}. Each new writer starts a new epoch,
   * and proposes its writes in numbered batches. The fence holds the current epoch and the number
   * of the last batch that took effect.
   */
  void readFence(BiConsumer<@Nullable Fence, @Nullable Throwable> callback);

  /**
   * Runs {@code reader} on one of the threads for the given {@link Workload} (class of request).
   * The reader sees at least the writer's batches up to the number {@code minBatch}.
   */
  <T> void read(
      Workload workload,
      long minBatch,
      Function<ReadHandle, T> reader,
      BiConsumer<@Nullable T, @Nullable Throwable> callback);

  /**
   * Returns the reason why writes that add data must be rejected now, or empty if they are allowed.
   * There is a reason only while a disk of the group is nearly full.
   */
  Optional<String> writeRefusal();

  /** Throws {@link CommandRefused} if {@link #writeRefusal} returns a reason. */
  default void requireDiskSpace() {
    var refusal = writeRefusal();
    if (refusal.isPresent()) {
      throw new CommandRefused(CommandRefused.Reason.DISK_FULL, refusal.get());
    }
  }

  /**
   * Returns the reason why this node is closed for writes, for example so that a standby cluster (a
   * copy that is continuously restored from this cluster's backup) can take over, or empty if the
   * node is open.
   */
  default Optional<String> whyClosed() {
    return Optional.empty();
  }

  /**
   * Returns true if the peer's actor is running and accepts requests. The writer needs this check
   * because it learns only later, from an asynchronous message, that a stopped peer is no longer
   * the leader.
   */
  boolean isRunning();

  /**
   * Reports that the replica's data is corrupt, which stops the replica. See {@link
   * ReplicaStore#markDamaged}.
   */
  void markDamaged(String problem);
}
