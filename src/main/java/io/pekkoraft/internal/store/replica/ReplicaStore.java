package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.store.Workload;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Reads the data of one replica on this node. Thread-safe; outlives restarts of the peer. */
public interface ReplicaStore {
  /**
   * Runs {@code reader} on a thread of the workload, which may block. Its read handle holds only
   * committed batches, and is valid until it returns.
   *
   * @param minBatch a batch that the handle must include; 0 for any handle
   * @return fails with a {@link StoreException} if the disk fails or the replica has not applied
   *     {@code minBatch}, which can also happen while it replays its log after a restart
   */
  <T> CompletionStage<T> read(Workload workload, long minBatch, Function<ReadHandle, T> reader);

  /** Reads on the threads of queries. */
  default <T> CompletionStage<T> read(long minBatch, Function<ReadHandle, T> reader) {
    return read(Workload.QUERY, minBatch, reader);
  }

  /**
   * Completes, with the number of the last stored batch, when read handles include {@code batch}.
   * Fails if the replica is erased first. Cancel the result to stop waiting.
   */
  CompletableFuture<Long> whenStored(long batch);

  /**
   * Why the group's writer must refuse everything but deletions: the disk of this replica or of a
   * voter that it leads is nearly full. Does not block.
   */
  Optional<String> writeRefusal();

  /**
   * Stops this replica for good, so that it is refilled or refused. Does not block.
   *
   * @param problem continues a sentence whose subject is the data of this replica
   */
  void markDamaged(String problem);
}
