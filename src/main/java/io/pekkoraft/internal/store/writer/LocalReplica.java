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

/** A peer in this actor system, and its data. Each callback is called once, on any thread. */
public interface LocalReplica {
  /** Proposes a command to this peer and no other, once, in the order of the calls. */
  void propose(Command<Fence> command, BiConsumer<@Nullable Fence, @Nullable Throwable> callback);

  /** Reads the fence linearizably. */
  void readFence(BiConsumer<@Nullable Fence, @Nullable Throwable> callback);

  /**
   * Runs {@code reader} on a read handle that includes the batch with the number {@code minBatch}.
   */
  <T> void read(
      Workload workload,
      long minBatch,
      Function<ReadHandle, T> reader,
      BiConsumer<@Nullable T, @Nullable Throwable> callback);

  /** Why no data should be added now; empty unless a disk is nearly full. */
  Optional<String> writeRefusal();

  /** Throws {@link CommandRefused} if there is a {@link #writeRefusal}. */
  default void requireDiskSpace() {
    var refusal = writeRefusal();
    if (refusal.isPresent()) {
      throw new CommandRefused(CommandRefused.Reason.DISK_FULL, refusal.get());
    }
  }

  /** Why the node is closed for writes; empty if it is open. */
  default Optional<String> whyClosed() {
    return Optional.empty();
  }

  /** Whether the peer takes requests. A leader that stops reports no change of its role. */
  boolean isRunning();

  /** See {@link ReplicaStore#markDamaged}. */
  void markDamaged(String problem);
}
