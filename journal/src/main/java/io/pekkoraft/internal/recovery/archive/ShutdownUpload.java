package io.pekkoraft.internal.recovery.archive;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.recovery.archive.ClosingNodes.Progress;
import io.pekkoraft.internal.recovery.archive.ClosingNodes.Report;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A job that keeps all nodes running during a shutdown of the whole cluster, until the archive (the
 * continuous backup) contains the last commands of the machine groups (the Raft groups that run the
 * application's state machines through {@code ClusterRaft}).
 *
 * <p>The archive normally receives a snapshot of a machine group only every few minutes, and taking
 * a snapshot needs the group's quorum. Without this job, a restore after an orderly shutdown would
 * be missing the commands of those minutes.
 *
 * <p>A stopping node that has a data directory and accepts writes normally runs the job. The job
 * finishes immediately if another node with replicas keeps running, as in a rolling restart, or if
 * a group has already lost its majority. Otherwise, all nodes sort the stopping nodes in the same
 * order. The first node asks the archiver (the node that writes the archive) to upload everything,
 * and then lets the other nodes continue their shutdown.
 *
 * <p>Unlike {@code ctl close}, which prepares a planned failover, the job does not close any node
 * for writes and does not declare a {@link FinalSegment} (the point up to which the archive has
 * every acknowledged write). After a restart, the nodes therefore accept writes as usual.
 */
final class ShutdownUpload implements BackgroundJob {
  private static final Logger LOG = LoggerFactory.getLogger(ShutdownUpload.class);

  private static final Duration RETRY_AFTER = Duration.ofMillis(100);
  private static final int MAX_FAILURES = 3;

  private final ClosingNodes nodes;
  private final CompletableFuture<Done> result = new CompletableFuture<>();

  /**
   * The attempt that is in progress. An attempt normally queries the nodes, and may then request
   * the upload. It completes with true if this node may continue its shutdown, or with false if the
   * job must try again.
   */
  private Optional<CompletableFuture<Boolean>> round = Optional.empty();

  private int failures;

  ShutdownUpload(ClosingNodes nodes) {
    this.nodes = nodes;
  }

  /**
   * Returns a future that completes when this node may continue its shutdown. The caller can stop
   * the job by completing the future.
   */
  CompletableFuture<Done> result() {
    return result;
  }

  @Override
  public Next step() {
    if (result.isDone()) {
      return Next.END;
    }
    var current = round.orElseGet(this::startRound);
    round = Optional.of(current).filter(it -> !it.isDone());
    if (round.isPresent()) {
      return Next.when(current);
    }
    try {
      if (current.join()) {
        result.complete(Done.done());
        return Next.END;
      }
    } catch (RuntimeException e) {
      if (++failures == MAX_FAILURES) {
        LOG.warn(
            "The nodes stop, although the archive may lack their last writes, so keep their data"
                + " directories. {}",
            ExceptionCauses.reasonOf(e));
      }
    }
    return Next.after(RETRY_AFTER);
  }

  private CompletableFuture<Boolean> startRound() {
    return failures < MAX_FAILURES ? nodes.survey().thenCompose(this::onSurvey) : releaseAll();
  }

  private CompletableFuture<Boolean> onSurvey(List<Report> reports) {
    var present = reports.stream().filter(it -> it.progress() != Progress.LEAVING).toList();
    if (nodes.whyNoMajority(present).isPresent() || isAny(present, Progress.RUNNING)) {
      return completedFuture(true);
    }
    // Keep waiting while the application on one of these nodes is still stopping, because it may
    // still write. Only the first node requests the upload, and the other nodes wait for it.
    if (present.isEmpty()
        || isAny(present, Progress.STOPPING)
        || !nodes.isThisNode(present.get(0))) {
      return completedFuture(false);
    }
    return nodes
        .archiveAll(present)
        .thenCompose(archived -> archived.isPresent() ? releaseAll() : completedFuture(false));
  }

  private CompletableFuture<Boolean> releaseAll() {
    return nodes.releaseShutdowns().thenApply(reports -> true);
  }

  private static boolean isAny(List<Report> reports, Progress progress) {
    return reports.stream().anyMatch(it -> it.progress() == progress);
  }
}
