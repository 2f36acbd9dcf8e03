package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.raft.protocol.PeerDetails;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.store.replica.ReplicaSerializer;
import io.pekkoraft.internal.store.schema.WriteTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds a time such that a replica has every write that was acknowledged before it. The plan for
 * the recovery of a lost quorum shows this time.
 *
 * <p>The time of the last write in the log is no such bound. A leader that is cut off may append a
 * write at 10:00:02, although its successor has acknowledged another write at 10:00:01. Only the
 * time of a committed write is safe: whatever was acknowledged before that write was created
 * precedes it in the log.
 *
 * <p>A peer forgets its commit index when it restarts, and can't learn it again without a leader.
 * But the log itself proves some commits. A writer proposes each batch only once, and has at most
 * {@link BatchPipeline#MAX_IN_FLIGHT} batches in flight. With a limit of 4, batch 14 therefore
 * shows that batch 10 of the same epoch is committed.
 */
public final class LastCommittedWrite {
  private LastCommittedWrite() {}

  /**
   * The time in milliseconds since 1970. Empty if the end of the peer's log has no event or durable
   * state that is surely committed.
   */
  public static Optional<Long> timeIn(PeerDetails details) {
    var batches = new ArrayList<Batch>();
    var upToCommitIndex = 0;
    var index = details.first();
    for (var entry : details.tail()) {
      ReplicaSerializer.batchIn(entry).ifPresent(batches::add);
      if (details.status().commitIndex().isAtLeast(index)) {
        upToCommitIndex = batches.size();
      }
      index = index.next();
    }
    for (var i = countCommitted(batches, upToCommitIndex) - 1; i >= 0; i--) {
      var time = WriteTime.of(batches.get(i).mutations());
      if (time.isPresent()) {
        return time;
      }
    }
    return Optional.empty();
  }

  /**
   * How many of the first batches are surely committed.
   *
   * @param batches in the order of the log
   * @param upToCommitIndex how many of them the peer's commit index covers
   */
  static int countCommitted(List<Batch> batches, int upToCommitIndex) {
    var lastOfEpoch = new TreeMap<Long, Long>();
    for (var count = batches.size(); count > upToCommitIndex; count--) {
      var batch = batches.get(count - 1);
      var last = lastOfEpoch.computeIfAbsent(batch.epoch(), epoch -> batch.number());
      if (last - batch.number() >= BatchPipeline.MAX_IN_FLIGHT) {
        return count;
      }
    }
    return upToCommitIndex;
  }
}
