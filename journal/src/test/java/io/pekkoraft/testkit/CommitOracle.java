package io.pekkoraft.testkit;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.Mutations.WriteMarker;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Observes the batches of writes that the Raft groups of a simulated event store commit, and passes
 * them to listeners that check them. A batch counts as committed when the first replica applies it.
 */
final class CommitOracle {
  private final Hosts hosts;
  private final Map<Integer, Long> lastBatches = new TreeMap<>();
  private BiConsumer<Mutations, WriteMarker> listener = (write, writeMarker) -> {};
  private BiConsumer<Integer, Mutations> batchListener = (group, batch) -> {};
  private BiConsumer<LogPosition, Mutations> entryListener = (position, batch) -> {};

  CommitOracle(Hosts hosts) {
    this.hosts = hosts;
  }

  /** Shows the listener each write once. */
  void onWrite(BiConsumer<Mutations, WriteMarker> next) {
    listener = next;
  }

  /** Shows the listener each batch once, with the number of its group. */
  void onBatch(BiConsumer<Integer, Mutations> next) {
    batchListener = next;
  }

  /**
   * Shows the listener a batch whenever any replica applies it. Unlike the other listeners, it also
   * sees the batches whose numbers are used again after the recovery of a lost quorum.
   */
  void onEntry(BiConsumer<LogPosition, Mutations> next) {
    entryListener = next;
  }

  void applied(int group, LogPosition position, Batch batch) {
    entryListener.accept(position, batch.mutations());
    if (batch.number() > lastBatches.getOrDefault(group, 0L)) {
      lastBatches.put(group, batch.number());
      try {
        hosts.committed(batch.mutations());
        batchListener.accept(group, batch.mutations());
        showWrites(batch.mutations());
      } catch (AssertionError | RuntimeException e) {
        hosts.world().fail(e); // The replica would take it for a failure of its own.
      }
    }
  }

  private void showWrites(Mutations batch) {
    var bytes = batch.bytes().toArray();
    var start = 0;
    for (var writeMarker : batch.writeMarkers()) {
      var end = batch.through(writeMarker.last()).size();
      listener.accept(
          new Mutations(Bytes.wrap(Arrays.copyOfRange(bytes, start, end))), writeMarker);
      start = end;
    }
  }
}
