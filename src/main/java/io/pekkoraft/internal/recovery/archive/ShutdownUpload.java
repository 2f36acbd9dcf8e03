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
 * Keeps all nodes running during a shutdown of the whole cluster, until the archive has the last
 * commands of the machine groups.
 *
 * <p>The archive normally takes a snapshot of a machine group only every few minutes, and a
 * snapshot needs the group's quorum. Without this job, a restore after an orderly shutdown would
 * lack those minutes. Each stopping node runs the job. It ends at once if another node keeps
 * running, as in a rolling restart. Otherwise the first node has the archiver upload everything,
 * and then releases the others.
 *
 * <p>The job closes no node and declares no {@link FinalSegment}, so the next start does not need
 * the archive.
 */
final class ShutdownUpload implements BackgroundJob {
  private static final Logger LOG = LoggerFactory.getLogger(ShutdownUpload.class);

  private static final Duration RETRY_AFTER = Duration.ofMillis(100);
  private static final int MAX_FAILURES = 3;

  private final ClosingNodes nodes;
  private final CompletableFuture<Done> result = new CompletableFuture<>();

  /** The round in progress. It completes with true if this node may go on with its shutdown. */
  private Optional<CompletableFuture<Boolean>> round = Optional.empty();

  private int failures;

  ShutdownUpload(ClosingNodes nodes) {
    this.nodes = nodes;
  }

  /** Completes when this node may go on with its shutdown. Completing it ends the job. */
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
    // An application that is stopping may still write, and the other nodes wait for the first one.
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
