package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.Bytes;
import io.pekkoraft.backup.BackupInfo;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * The entity groups as the archive needs them. Lists are by the numbers of the groups. The methods
 * block, and throw if a group does not answer.
 */
interface Groups {
  /** The cluster's active format version. */
  int format();

  /** Whether this node should write the archive. That two nodes do so for a while does no harm. */
  boolean isArchiver();

  /** Asks the replicas, without waking a group. */
  List<Survey> survey();

  /**
   * @param newest of the replica that has applied most
   * @param isConfirmed whether {@code newest} certainly includes each batch that was committed
   *     before the survey
   * @param backlogs of the replicas that have answered
   */
  record Survey(BatchPosition newest, boolean isConfirmed, List<BacklogReader> backlogs) {}

  interface BacklogReader {
    Backlog.Page read(BatchPosition after, int maxBytes);
  }

  /**
   * Returns the last offset of an instant, which is at least {@code atLeast} and each offset that
   * was committed before the call. All writes up to it are committed.
   */
  long settle(long atLeast);

  /** Linearizable. */
  List<Fence> fences();

  /** Removes archived batches from the backlog of this node. */
  void release(List<BatchPosition> archived);

  Base openBase();

  /** A backup that has yet to be read. */
  interface Base extends AutoCloseable {
    List<Fence> fences();

    /** The contents by the names of the files. Read them in this order. */
    Map<String, Iterator<Bytes>> files();

    void stored(BackupInfo backup);

    @Override
    void close();
  }
}
