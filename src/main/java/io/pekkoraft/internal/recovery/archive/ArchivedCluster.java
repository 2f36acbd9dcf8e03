package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.recovery.backup.BackupContent;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * All that the archive needs from the cluster. {@link RunningCluster} implements it over the
 * network, and the tests of the archive's rules with a model. A list has one element for each event
 * group, in their order. No method waits for another node; a result fails if a group does not
 * answer in time.
 */
interface ArchivedCluster {
  /** The cluster's active format version. */
  int format();

  /**
   * Whether this node leads the first group, and so should write the archive. If two nodes think
   * so, the newer {@link ArchiveGeneration} wins.
   */
  boolean isArchiver();

  /**
   * Asks the nodes that can become the archiver, and returns the answers of the others.
   *
   * @param isUrgent whether the archiver should also begin a round at once
   */
  CompletableFuture<List<ArchiveReport>> reports(boolean isUrgent);

  /**
   * Asks each replica how far it is. The requests bypass Raft, so they need no leader and append
   * nothing to the log.
   */
  CompletableFuture<List<Survey>> survey();

  /**
   * The answers of the replicas of one group.
   *
   * @param newest the position of the replica that has applied most
   * @param isConfirmed whether {@code newest} is known to include each batch that was committed
   *     before the survey
   * @param isComplete whether all replicas have answered
   * @param backlogs reads the backlog of each replica that has answered
   */
  record Survey(
      BatchPosition newest,
      boolean isConfirmed,
      boolean isComplete,
      List<BacklogReader> backlogs) {}

  interface BacklogReader {
    CompletableFuture<RetainedBatches.Page> read(BatchPosition after, int maxBytes);
  }

  /**
   * Returns a watermark of all groups: an offset up to which all writes are committed, and no
   * further one will be. It is at least {@code atLeast}, and covers each write that was committed
   * before the call.
   */
  CompletableFuture<Long> watermark(long atLeast);

  /** Reads the fence of each group linearizably. It names the last batch and the running hash. */
  CompletableFuture<List<Fence>> fences();

  /** The fences of the groups, and a survey that has followed them. */
  record Ends(List<Fence> fences, List<Survey> surveys) {
    /** Joins the last batch of each group, from its fence, with its id, from its survey. */
    List<BatchPosition> positions() {
      return IntStream.range(0, fences.size())
          .mapToObj(it -> BatchPosition.of(surveys.get(it).newest().group(), fences.get(it)))
          .toList();
    }
  }

  default CompletableFuture<Ends> ends() {
    return fences().thenCompose(fences -> survey().thenApply(it -> new Ends(fences, it)));
  }

  /** Removes archived batches from the backlog of this node. */
  void trimBacklog(List<BatchPosition> archived);

  /**
   * Whether this node runs groups with the application's own state machines. Segments lack their
   * commands, so they need a base backup each day.
   */
  boolean hasPlainGroups();

  /** Opens the data of all groups at one instant, which pauses the writes briefly. */
  CompletableFuture<? extends BackupContent> openCut();
}
