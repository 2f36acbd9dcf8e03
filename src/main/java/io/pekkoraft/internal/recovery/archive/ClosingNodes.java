package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.Address;

/**
 * All that a {@link StopAttempt} and a {@link ShutdownUpload} need from the nodes with replicas. No
 * method blocks.
 */
interface ClosingNodes {
  /** How far a node has come with its coordinated shutdown. */
  enum Progress {
    RUNNING,
    /** Its application may still write. */
    STOPPING,
    /** It waits for the last upload. */
    WAITING,
    /** It no longer waits. */
    LEAVING
  }

  /**
   * A node's answer.
   *
   * @param node its {@link Address}; empty without a Pekko Cluster
   * @param peers the id that its peers have; none without a Pekko Cluster
   * @param refusal why it is closed; empty if it is open
   */
  record Report(
      Optional<String> node, List<PeerId> peers, Progress progress, Optional<String> refusal) {}

  /** The components of a {@link FinalSegment} that the archiver knows. */
  record Archived(long segment, String object, Optional<String> machines) {}

  /**
   * The peers of each event group and machine group, with the target of a move. Empty without a
   * Pekko Cluster.
   */
  Map<String, List<PeerId>> peersByGroup();

  /** The reports of the nodes that answer, in the same order on each node. Never fails. */
  CompletableFuture<List<Report>> survey();

  boolean isThisNode(Report report);

  /** Completes when all these nodes are durably closed. */
  CompletableFuture<List<Report>> close(List<Report> nodes, CloseAttempt stop);

  /**
   * Whether these closed nodes lead all event groups, and have committed all that they accepted.
   */
  CompletableFuture<Boolean> areDrained(List<Report> nodes);

  /**
   * Archives all writes and commands that were committed before the call. Empty if none of these
   * nodes is the archiver.
   */
  CompletableFuture<Optional<Archived>> archiveAll(List<Report> nodes);

  /** Like {@link #survey}, after each node has opened or closed as the archive says. */
  CompletableFuture<List<Report>> announceEnd();

  /** Like {@link #survey}, after each node that waits for the last upload has stopped waiting. */
  CompletableFuture<List<Report>> releaseShutdowns();

  static List<PeerId> peersOf(List<Report> reports) {
    return reports.stream().flatMap(it -> it.peers().stream()).sorted().toList();
  }

  /** Names a group of which these nodes have no majority; empty if there is no such group. */
  default Optional<String> whyNoMajority(List<Report> reports) {
    var present = peersOf(reports);
    return peersByGroup().entrySet().stream()
        .filter(
            group ->
                2 * group.getValue().stream().filter(present::contains).count()
                    <= group.getValue().size())
        .findFirst()
        .map(group -> "No majority of the nodes of group " + group.getKey() + " answers.");
  }
}
