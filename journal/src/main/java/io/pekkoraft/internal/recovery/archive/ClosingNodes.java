package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.Address;

/**
 * The operations that two jobs need from the nodes that hold replicas. Both jobs bring the archive,
 * which is the continuous backup, up to date. A {@link StopAttempt} closes the cluster for writes
 * so that a standby can take over. A standby is a copy of the data that keeps applying new writes
 * from the archive. A {@link ShutdownUpload} archives the last writes when the whole cluster shuts
 * down. {@link OrderlyStop} implements the operations with requests between the nodes. No method
 * blocks.
 */
interface ClosingNodes {
  /** The progress of a node's coordinated shutdown. */
  enum Progress {
    RUNNING,
    /** The shutdown has started, but the node's application may still write. */
    STOPPING,
    /** The node is waiting for the last writes to be uploaded to the archive. */
    WAITING,
    /** The node is no longer waiting for the last upload, and continues its shutdown. */
    LEAVING
  }

  /**
   * A node's response, which describes the node's current state.
   *
   * @param node the node's {@link Address}, or empty if Pekko Cluster is not used
   * @param peers the IDs of the node's Raft peers in the groups that {@link
   *     ClosingNodes#peersByGroup} returns. The list is empty if Pekko Cluster is not used
   * @param refusal the reason why the node is closed for writes, or empty if it accepts writes
   */
  record Report(
      Optional<String> node, List<PeerId> peers, Progress progress, Optional<String> refusal) {}

  /**
   * The result of {@link ClosingNodes#archiveAll}. It tells where the archive ends after the
   * upload.
   *
   * @param segment the number of the archive's last segment (an uploaded object with a range of
   *     writes)
   * @param object the name of that segment's object in the archive
   * @param machines the archive folder with the latest snapshots of the Raft groups that run the
   *     application's state machines, or empty if no snapshots were needed because there are no
   *     such groups
   */
  record Archived(long segment, String object, Optional<String> machines) {}

  /**
   * Returns the peers of each event group (a Raft group of the event store) and each machine group
   * (a Raft group that runs one of the application's state machines), by group name. If a replica
   * is being moved, its new peer is included. The map is empty if Pekko Cluster is not used, or if
   * this node does not know the placement of the groups yet.
   */
  Map<String, List<PeerId>> peersByGroup();

  /**
   * Collects the reports of all nodes that respond. The reports are ordered by the IDs of the
   * nodes' peers. The future never fails.
   */
  CompletableFuture<List<Report>> survey();

  boolean isThisNode(Report report);

  /**
   * Closes the given nodes for writes. The future completes when all of these nodes have durably
   * recorded that they are closed.
   */
  CompletableFuture<List<Report>> close(List<Report> nodes, CloseAttempt stop);

  /**
   * Checks whether the given closed nodes together lead all event groups and have committed all
   * writes that they accepted.
   */
  CompletableFuture<Boolean> areDrained(List<Report> nodes);

  /**
   * Archives all writes, and the effects of all state machine commands, that were committed before
   * the call. The result is empty if none of the given nodes is the archiver (the node that uploads
   * to the archive). It is also empty if the archiver has not yet learned of a newly created
   * machine group, because the upload would omit that group.
   */
  CompletableFuture<Optional<Archived>> archiveAll(List<Report> nodes);

  /**
   * Tells each node that a {@link StopAttempt} has ended, or that an operator has reopened the
   * cluster. The archive records whether the nodes must stay closed (see {@link
   * DurableWriteGate#check}). Each node immediately reads that record, and opens or closes for
   * writes accordingly. Returns the resulting reports, as {@link #survey} does.
   */
  CompletableFuture<List<Report>> announceEnd();

  /**
   * Asks each node that is waiting for the last upload to continue its shutdown. Returns the
   * resulting reports, as {@link #survey} does.
   */
  CompletableFuture<List<Report>> releaseShutdowns();

  static List<PeerId> peersOf(List<Report> reports) {
    return reports.stream().flatMap(it -> it.peers().stream()).sorted().toList();
  }

  /**
   * Returns a message that names a group in which the reporting nodes do not have a majority of the
   * peers, or empty if they have a majority in every group.
   */
  default Optional<String> whyNoMajority(List<Report> reports) {
    var present = peersOf(reports);
    return peersByGroup().entrySet().stream()
        .filter(group ->
            2 * group.getValue().stream().filter(present::contains).count()
                <= group.getValue().size())
        .findFirst()
        .map(group -> "No majority of the nodes of group " + group.getKey() + " answers.");
  }
}
