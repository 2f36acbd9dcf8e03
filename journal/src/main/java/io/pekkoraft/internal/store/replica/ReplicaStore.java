package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.store.Workload;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Provides read access to the data of one replica of an event group (a Raft group that stores a
 * share of the entities) on this node. The data is a sorted map of bytes, which changes in numbered
 * batches. An instance is thread-safe, and remains valid across restarts of the replica's Raft
 * peer.
 */
public interface ReplicaStore {
  /**
   * Runs {@code reader} on one of the threads for the given {@link Workload}, where it may block.
   * The {@link ReadHandle} that is passed to {@code reader} includes only committed batches, and is
   * valid until {@code reader} returns.
   *
   * @param minBatch the number of a batch that the handle must include, or 0 if any state is
   *     acceptable
   * @return the result of {@code reader}. The stage fails with a {@link StoreException} if the disk
   *     fails or if the replica has not applied {@code minBatch}. While the replica replays its log
   *     after a restart, it may lack a batch that it had applied before
   */
  <T> CompletionStage<T> read(Workload workload, long minBatch, Function<ReadHandle, T> reader);

  /**
   * Runs {@code reader} on one of the threads for queries. See {@link #read(Workload, long,
   * Function)}.
   */
  default <T> CompletionStage<T> read(long minBatch, Function<ReadHandle, T> reader) {
    return read(Workload.QUERY, minBatch, reader);
  }

  /**
   * Returns a future that completes, with the number of the last stored batch, as soon as new read
   * handles include {@code batch}. The future fails if the replica is deleted or closed during the
   * wait. Cancel the future to stop waiting.
   */
  CompletableFuture<Long> whenStored(long batch);

  /**
   * Returns the reason why the group's writer (the actor that serves requests on the leader's node)
   * must reject writes that add data, or empty if these writes are allowed. There is a reason only
   * while the leader considers the disk of a voter to be nearly full. This method does not block.
   */
  Optional<String> writeRefusal();

  /**
   * Permanently marks the replica's database as damaged, and stops the peer. The replica's next use
   * moves the database to the {@link Quarantine}, or fails if the quarantine is not enabled. This
   * method does not block, and does nothing if the database is not open or has already failed.
   *
   * @param problem a description that completes a sentence whose subject is the data of this
   *     replica, such as "ends at batch 7, but the log of its group at batch 5"
   */
  void markDamaged(String problem);
}
