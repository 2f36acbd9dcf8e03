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
 * Keeps a node with a new data directory (the directory in which the node stores its data) from
 * reporting itself ready while its missing replicas make it unsafe to stop another node.
 *
 * <p>A rolling update treats a ready node as the replacement of the node that it has just stopped,
 * and then stops the next node. If the replacement has an empty disk, the replicas of the stopped
 * node may be gone. A group with three replicas then has only two left, and stopping the next node
 * could cost the group its quorum.
 *
 * <p>A node with a new data directory closes the latch once, at startup, with {@link #hold}. After
 * the latch has opened, it stays open, so that a later failure on another node does not remove this
 * node from a load balancer.
 *
 * <p>A node that restarts with its replicas does not need the latch. As soon as its replicas have
 * caught up, its groups again have the replicas that they had before it stopped. Making such a node
 * wait for other nodes would block a cold start of the cluster.
 *
 * <p>This class is thread-safe.
 */
public final class RolloutLatch {
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final ActorSystem<?> system;
  private volatile Optional<String> reason = Optional.empty();

  /** Creates an open latch, which does not delay readiness unless {@link #hold} is called. */
  public RolloutLatch(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Closes the latch. The latch then polls the cluster status in the background, and opens when
   * {@link StopRules#whyHoldRollout} finds no reason to wait. The health check cannot do this
   * polling itself, because its timeout is too short to query all peers.
   *
   * @param placed completes when this node has learned which groups exist and may run its replicas.
   *     Polling starts then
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
        .exceptionally(
            failure -> Optional.of("The status of the groups could not be collected: " + failure))
        .thenAccept(latest -> {
          reason = latest;
          if (latest.isPresent()) {
            checkLater();
          }
        });
  }

  public List<Problem> problems() {
    return reason.stream()
        .map(text ->
            Problem.notReady(
                "This node has a new data directory, so it reports ready only when one more"
                    + " node could be stopped safely. "
                    + text))
        .toList();
  }
}
