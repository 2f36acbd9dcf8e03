package io.pekkoraft.internal.archive;

import io.pekkoraft.internal.backup.BackupContent;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.GroupState;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The event groups as the archive needs them. Lists are by the indexes of the groups. The methods
 * block, and throw if a group does not answer.
 */
interface Groups {
  /** The cluster's active format version. */
  int format();

  /** That of this node's table, which may be outdated. */
  Grouping grouping();

  /** The regrouping whose new groups serve, while its old ones are not deleted yet. */
  default Optional<Grouping.Change> switched() {
    return grouping().change().filter(it -> it.phase() == Grouping.Phase.SWITCHED);
  }

  /** Whether this node should write the archive. If two think so, the newer claim wins. */
  boolean isArchiver();

  /** Asks the nodes that can become the archiver, and returns the answers of the others. */
  List<ArchiveReport> reports();

  /** Asks the replicas, without waking a group. */
  List<Survey> survey(GroupLayout layout);

  /**
   * @param newest of the replica that has applied most
   * @param isConfirmed whether {@code newest} certainly includes each batch that was committed
   *     before the survey
   * @param isComplete whether all replicas have answered
   * @param backlogs of the replicas that have answered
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
   * Returns an offset that is at least {@code atLeast} and each offset that was committed before
   * the call. All writes up to it are committed. Only groups that serve answer, so no other layout
   * has such a write.
   */
  long settle(GroupLayout layout, long atLeast);

  /** The fences with the ids of their groups. */
  static List<BatchPosition> positionsAt(List<Fence> fences, List<Survey> surveys) {
    return IntStream.range(0, fences.size())
        .mapToObj(group -> BatchPosition.of(surveys.get(group).newest().group(), fences.get(group)))
        .toList();
  }

  /** Linearizable. */
  List<Fence> fences(GroupLayout layout);

  /** Linearizable. The groups must not have been replaced. */
  List<GroupState> states(GroupLayout layout);

  /** Removes archived batches from the backlog of this node. */
  void release(List<BatchPosition> archived);

  /** Whether a cut has plain groups. No segment has their commands, so they need daily bases. */
  boolean hasPlainGroups();

  BackupContent openCut();
}
