package io.pekkoraft.internal.ops.status;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Keeps a node with a new data directory from being ready until another node may stop. A rollout
 * takes a ready node as the replacement of a stopped one, whose replicas may be gone.
 *
 * <p>The latch never closes again, so a failure elsewhere takes no node from a load balancer. A
 * node that returns with its replicas needs no latch: it has undone its own stop once they have
 * caught up, and waiting for other nodes would block a cold start. Thread-safe.
 */
public final class RolloutLatch {
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final ActorSystem<?> system;
  private volatile Optional<String> reason = Optional.empty();

  /** Creates an open latch. */
  public RolloutLatch(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Closes the latch. It opens without a health check, whose timeout is too short to ask all peers.
   *
   * @param placed completes when the node knows the groups
   */
  public void hold(CompletionStage<?> placed) {
    reason = Optional.of("The groups have not answered yet.");
    placed.thenRun(this::checkLater);
  }

  private void checkLater() {
    SchedulerTimers.once(
        system.scheduler(), INTERVAL, this::check, RaftDispatchers.clients(system));
  }

  private void check() {
    CompletableFuture.completedStage(ClusterMonitor.get(system))
        .thenCompose(ClusterMonitor::freshStatus)
        .thenApply(StopRules::whyHoldRollout)
        .exceptionally(failure -> Optional.of("The groups can't be asked: " + failure))
        .thenAccept(
            latest -> {
              reason = latest;
              if (latest.isPresent()) {
                checkLater();
              }
            });
  }

  public List<Problem> problems() {
    return reason.stream()
        .map(
            text ->
                Problem.notReady(
                    "This node has a new data directory, so it is ready only when another node may"
                        + " stop. "
                        + text))
        .toList();
  }
}
