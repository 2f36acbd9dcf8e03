package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.recovery.backup.BackupContent;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * The operations that the archive (the continuous backup) needs from the cluster whose data it
 * stores. {@link RunningCluster} implements this interface over the network, and the tests of the
 * archive's logic implement it with a model.
 *
 * <p>The lists of {@link Survey}s, {@link Fence}s and {@link BatchPosition}s have one element for
 * each event group (Raft group of the event store), ordered by group number. Each group commits its
 * writes in numbered batches. No method blocks while it waits for another node. A returned future
 * fails if a group does not respond in time.
 */
interface ArchivedCluster {
  /**
   * Returns the version of the format in which the cluster's nodes currently store and send data.
   */
  int format();

  /** Returns the periods that this node is configured with. */
  ArchivePeriods periods();

  /**
   * Returns true if this node leads the first event group and should therefore write the archive.
   * That node is called the archiver. If two nodes both consider themselves the archiver, the node
   * with the newer {@link ArchiveGeneration} wins.
   */
  boolean isArchiver();

  /**
   * Requests a report from each of the other nodes that can become the archiver. An {@link
   * ArchiveReport} names the archive location that a node uses, and the newest upload that the node
   * has seen there. The result omits the nodes that do not respond.
   *
   * @param isUrgent if true, the request also asks the archiver to start its next upload
   *     immediately
   */
  CompletableFuture<List<ArchiveReport>> reports(boolean isUrgent);

  /**
   * Asks every replica for the last batch that it has applied. The requests bypass Raft, so they
   * need no leader and append nothing to the log.
   */
  CompletableFuture<List<Survey>> survey();

  /**
   * The combined responses of the replicas of one event group.
   *
   * @param newest the position of the most up-to-date replica that has responded
   * @param isConfirmed true if {@code newest} is known to include every batch that was committed
   *     before the survey
   * @param isComplete true if all replicas have responded
   * @param backlogs for each replica that has responded, a reader for its backlog (the batches that
   *     it keeps until they are archived)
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
   * Returns a watermark for all groups: an offset (a position in the order of all writes to the
   * event store) up to which all writes are committed, and at or below which no further write will
   * be committed. The watermark is at least {@code atLeast}, and covers every write that was
   * committed before the call.
   */
  CompletableFuture<Long> watermark(long atLeast);

  /**
   * Reads the {@link Fence} of each group with a linearizable read. The fence is the part of the
   * group's replicated state that contains the number of its last batch and the running hash over
   * its batches.
   */
  CompletableFuture<List<Fence>> fences();

  /**
   * The current end of each group's history: the groups' fences, and a survey that was made after
   * the fences were read.
   */
  record Ends(List<Fence> fences, List<Survey> surveys) {
    /**
     * Returns the position of each group's last batch. The batch's number and hash come from the
     * group's fence. A position also contains the group's {@code GroupId}, which distinguishes the
     * group from other Raft groups with the same name. Only the survey provides that id.
     */
    List<BatchPosition> positions() {
      return IntStream.range(0, fences.size())
          .mapToObj(it -> BatchPosition.of(surveys.get(it).newest().group(), fences.get(it)))
          .toList();
    }
  }

  default CompletableFuture<Ends> ends() {
    return fences().thenCompose(fences -> survey().thenApply(it -> new Ends(fences, it)));
  }

  /**
   * Removes the batches up to the given archived positions from this node's backlog, in which
   * batches are kept until they are archived.
   */
  void trimBacklog(List<BatchPosition> archived);

  /**
   * Returns true if any node is known to run plain groups, which are Raft groups whose peers the
   * application spawns itself. The archive contains the data of these groups only in its base
   * backups (full backups), so these groups need a base backup every day.
   */
  boolean hasPlainGroups();

  /** Returns true if one of the named nodes may still fail to report its plain groups. */
  boolean mayBeSilent(List<String> nodes);

  /**
   * Opens the content of a new base backup. The data of all event groups in it is from a single
   * instant (a consistent cut). Opening it briefly pauses the writes to these groups.
   */
  CompletableFuture<? extends BackupContent> openCut();
}
