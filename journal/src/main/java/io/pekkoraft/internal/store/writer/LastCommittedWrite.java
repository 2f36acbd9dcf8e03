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
 * Finds, in a peer's Raft log, a time up to which the peer is known to have every acknowledged
 * write. When a Raft group of the replicated journal has lost its quorum, an operator can let the
 * group continue from one surviving peer. The writes that may then be lost are those that were not
 * acknowledged before this time.
 *
 * <p>The time of the last write in the log is not such a bound. A partitioned leader may append a
 * write at 10:00:02, although its log lacks a write that the next leader acknowledged at 10:00:01.
 * Only the time of a committed write is safe. If a write that was created at 10:00:02 is committed,
 * all writes that were acknowledged before 10:00:02 precede it in the log.
 *
 * <p>A peer forgets its commit index when it restarts, and cannot learn it again without a leader.
 * However, the log itself proves that some writes are committed. The group's writer is the actor on
 * the leader's node that proposes the writes in numbered batches. Each time a writer takes over the
 * group, it starts a new <em>epoch</em> (see {@link WriterSession}). The writer proposes each batch
 * only once, and has at most {@link BatchPipeline#MAX_IN_FLIGHT} batches in flight. With a limit of
 * 4, the presence of batch 14 therefore proves that batch 10 of the same epoch is committed.
 */
public final class LastCommittedWrite {
  private LastCommittedWrite() {}

  /**
   * Returns the newest timestamp in the last batch that is certainly committed and writes an event
   * or a durable state, in milliseconds since 1970. Returns empty if the log entries in {@code
   * details} contain no such batch.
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
   * Returns the length of the prefix of {@code batches} that is certainly committed.
   *
   * @param batches the batches in log order
   * @param upToCommitIndex the number of these batches that the peer's commit index covers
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
