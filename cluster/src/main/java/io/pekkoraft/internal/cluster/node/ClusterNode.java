package io.pekkoraft.internal.cluster.node;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.cluster.downing.DowningConfigCheck;
import io.pekkoraft.internal.cluster.downing.DowningExtension;
import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.StartupRequest;
import io.pekkoraft.internal.cluster.placement.cluster.MembershipDiagnosis;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a node that runs Raft groups on a Pekko Cluster. This class starts the placement
 * (which assigns the replicas of each group to nodes) and the comparison of the nodes' clocks
 * ({@link ClockExchange}). It connects the placement to the downing provider and the health checks.
 * Without Pekko Cluster, the placement runs one replica of each group in this actor system. This
 * class is thread-safe.
 *
 * <p>If the application uses the replicated journal, the event store (the storage behind that
 * journal) attaches to the node between the constructor and {@link #startPeers}. A peer (a member
 * of a Raft group) reports its election only once, so every component that tracks the leaders must
 * be listening before the peers start.
 */
public final class ClusterNode {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);
  private static final ExtensionKey<Started> STARTED = new ExtensionKey<>(system -> new Started());

  /** The name under which the health checks list the state of the placement. */
  private static final String HEALTH_CHECK = "placement";

  /**
   * The maximum time that the startup waits for the next response from the event store's Raft
   * groups. If no further group responds within this time, the startup completes without the
   * remaining groups.
   */
  private static final Duration START_PATIENCE = Duration.ofSeconds(10);

  private final ActorSystem<?> system;
  private final Placement placement;
  private final CompletableFuture<Done> ready = new CompletableFuture<>();

  /**
   * The extension through which {@code ClusterRaft} finds the placement. The field is set after the
   * peers have started.
   */
  private static final class Started implements Extension {
    volatile Optional<Placement> placement = Optional.empty();
  }

  /**
   * Creates the node without starting its peers.
   *
   * @param placement the placement, which must not have been started yet
   */
  public ClusterNode(ActorSystem<?> system, Placement placement) {
    this.system = system;
    this.placement = placement;
  }

  /**
   * Checks the settings for Pekko Cluster. Call this method before the first file is created in the
   * data directory, in which the node stores its replicas.
   *
   * @param isReal false in a test that simulates the cluster, and so has no real Pekko Cluster to
   *     join
   * @throws IllegalArgumentException if a setting is invalid or unsafe
   */
  public static void checkSettings(ActorSystem<?> system, boolean isReal) {
    if (isReal) {
      ClusterModeCheck.run(system);
    }
    if (Placement.isClusterNode(system)) {
      requireDefaultDataCenter(system);
      DowningConfigCheck.run(system.settings().config());
    }
  }

  /**
   * Rejects any data center name other than the default, because Pekko's multi-data-center clusters
   * are not supported. A starting node cannot determine whether other data centers exist. Checking
   * its own name is sufficient, because of any two data centers, at least one does not have the
   * default name.
   */
  private static void requireDefaultDataCenter(ActorSystem<?> system) {
    var key = "pekko.cluster.multi-data-center.self-data-center";
    var name = system.settings().config().getString(key);
    if (!name.equals("default")) {
      throw new IllegalArgumentException(
          key
              + " = "
              + name
              + ": Pekko Raft does not support Pekko's data centers, because each of them manages"
              + " its members alone. Remove the setting. To spread the replicas over sites, set"
              + " pekko-raft.placement.zone.");
    }
  }

  /** Returns the placement of an actor system, or empty if the system has not started a node. */
  public static Optional<Placement> placementOf(ActorSystem<?> system) {
    return STARTED.apply(system).placement;
  }

  /** Starts the peers of this node, and the services that need them. Call this method once. */
  public void startPeers() {
    ClockExchange.start(system, placement);
    placement.start();
    if (placement instanceof ClusterPlacement started) {
      DowningExtension.get(system).connect(started);
    }
    STARTED.apply(system).placement = Optional.of(placement);
  }

  /**
   * Makes the health checks and {@link #ready} reflect the state of the placement. Call this method
   * once, when the whole node has been built.
   *
   * @param furtherProblems returns additional reasons why the node is not ready. It is called only
   *     when the placement reports no problem
   */
  public void observeStart(Supplier<List<Problem>> furtherProblems) {
    Health.get(system)
        .require(
            HEALTH_CHECK,
            () -> {
              var problems = placement.problems();
              return problems.isEmpty() ? furtherProblems.get() : problems;
            });
    Health.get(system)
        .require(
            "membership",
            () ->
                placement
                    .membership()
                    .flatMap(MembershipDiagnosis::readinessProblem)
                    .map(Problem::notReady)
                    .stream()
                    .toList());
    Health.get(system).require("machines", placement.machines()::readinessProblems);
    placement.refused().thenAccept(this::fail);
    placement
        .opened()
        .thenCompose(done -> whenGroupsAnswer())
        .whenCompleteAsync(LocalAsk.completing(ready), RaftDispatchers.clients(system));
    system
        .getWhenTerminated()
        .thenRunAsync(
            () ->
                ready.completeExceptionally(
                    new IllegalStateException(
                        "The actor system terminated before this node was ready.")),
            RaftDispatchers.clients(system));
  }

  /**
   * Returns a stage that completes when all of the event store's Raft groups have responded, or
   * when no further group has responded for {@link #START_PATIENCE}. The wait is limited because a
   * group without a quorum must not prevent the application from serving the other groups, or from
   * recovering that group.
   */
  private CompletionStage<Done> whenGroupsAnswer() {
    var groups = placement.groups();
    if (groups.isEmpty()) {
      LOG.info("This node has started. Its cluster runs machine groups without the journal.");
      return CompletableFuture.completedStage(Done.done());
    }
    var requests =
        groups.stream()
            .map(group -> StartupRequest.untilAnswered(system, group.admin()::members))
            .toList();
    return StartupRequest.whileAnswersArrive(system, requests, START_PATIENCE)
        .thenApply(silent -> {
          if (silent > 0) {
            LOG.warn(
                "The event store has started, but {} of the {} groups do not answer yet. If"
                    + " this lasts, see `pekko-raft ctl placement` and `pekko-raft ctl"
                    + " explain`.",
                silent,
                groups.size());
          } else {
            LOG.info(
                "The event store has started: {} of {} groups answer.",
                groups.size(),
                groups.size());
          }
          return Done.done();
        });
  }

  private void fail(Throwable reason) {
    reportFailure(system, reason);
    RaftDispatchers.clients(system).execute(() -> ready.completeExceptionally(reason));
  }

  /**
   * Registers a problem that makes the startup and readiness checks fail until the node has been
   * built.
   */
  public static void reportStarting(ActorSystem<?> system) {
    var problem = Problem.notStarted("This node is starting.");
    Health.get(system).require(HEALTH_CHECK, () -> List.of(problem));
  }

  /** Makes the startup and readiness checks fail with the reason why the node could not start. */
  public static void reportFailure(ActorSystem<?> system, Throwable reason) {
    var problem = Problem.notStarted("This node can't start.").withAdvice("" + reason.getMessage());
    Health.get(system).require(HEALTH_CHECK, () -> List.of(problem));
  }

  /**
   * Returns a stage that completes when this node has started. That is the case when the node knows
   * the groups and their peers, has opened its data directory (if it has one), and either the
   * leader of each of the event store's Raft groups has responded, or no further leader has
   * responded for {@link #START_PATIENCE}. The stage fails if the node is {@linkplain
   * Placement#refused rejected} before then, for example because its data directory belongs to
   * another cluster. Callbacks on the stage are allowed to block.
   */
  public CompletionStage<Done> ready() {
    return ready;
  }

  public Placement placement() {
    return placement;
  }
}
