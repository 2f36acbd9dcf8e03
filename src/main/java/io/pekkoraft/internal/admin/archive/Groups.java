package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The event groups as the archive needs them. Lists are by the numbers of the groups. The methods
 * block, and throw if a group does not answer.
 */
interface Groups {
  /** The cluster's active format version. */
  int format();

  /** Whether this node should write the archive. If two think so, the newer claim wins. */
  boolean isArchiver();

  /** Asks the nodes that can become the archiver, and returns the answers of the others. */
  List<ArchiveReport> reports();

  /** Asks the replicas, without waking a group. */
  List<Survey> survey();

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
   * the call. All writes up to it are committed.
   */
  long settle(long atLeast);

  /** The fences with the ids of their groups. */
  static List<BatchPosition> positionsAt(List<Fence> fences, List<Survey> surveys) {
    return IntStream.range(0, fences.size())
        .mapToObj(group -> BatchPosition.of(surveys.get(group).newest().group(), fences.get(group)))
        .toList();
  }

  /** Linearizable. */
  List<Fence> fences();

  /** Removes archived batches from the backlog of this node. */
  void release(List<BatchPosition> archived);

  Cut openCut();

  /** All groups at one instant, as a backup that has yet to be read. */
  interface Cut extends AutoCloseable {
    List<Fence> fences();

    /** The contents by the names of the files. Read them in this order. */
    Map<String, Iterator<Bytes>> files();

    /** The keys and values of a group, instead of its file; none after the last. */
    Mutations nextPage(int group);

    void stored(BackupInfo backup);

    @Override
    void close();
  }
}
