package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.backup.BackupContent;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import java.util.List;
import java.util.stream.IntStream;

/**
 * All that the archive needs from the cluster. {@link RunningCluster} implements it over the
 * network, and the tests with a model. A list has one element for each group, in their order. The
 * methods that ask groups block, and throw if one does not answer.
 */
interface ArchivedCluster {
  /** The cluster's active format version. */
  int format();

  /**
   * Whether this node leads the first group, and so should write the archive. If two nodes think
   * so, the newer {@link Generation} wins.
   */
  boolean isArchiver();

  /** Asks the nodes that can become the archiver, and returns the answers of the others. */
  List<ArchiveReport> reports();

  /** Asks each replica how far it is. That bypasses Raft, so it wakes no quiescent group. */
  List<Survey> survey();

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
    Backlog.Page read(BatchPosition after, int maxBytes);
  }

  /**
   * Returns a watermark of all groups: an offset up to which all writes are committed, and no
   * further one will be. It is at least {@code atLeast}, and covers each write that was committed
   * before the call.
   */
  long awaitWatermark(long atLeast);

  /** Joins the last batch of each group, from its fence, with the group's id, from its survey. */
  static List<BatchPosition> positionsAt(List<Fence> fences, List<Survey> surveys) {
    return IntStream.range(0, fences.size())
        .mapToObj(group -> BatchPosition.of(surveys.get(group).newest().group(), fences.get(group)))
        .toList();
  }

  /** Reads the fence of each group linearizably. It names the last batch and the running hash. */
  List<Fence> fences();

  /** Removes archived batches from the backlog of this node. */
  void trimBacklog(List<BatchPosition> archived);

  /**
   * Whether this node runs groups with the application's own state machines. Segments lack their
   * commands, so they need a base backup each day.
   */
  boolean hasPlainGroups();

  /** Opens a view of all groups at one instant, which pauses the writes briefly. */
  BackupContent openCut();
}
