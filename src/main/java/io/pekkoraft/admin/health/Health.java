package io.pekkoraft.admin.health;

import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.group.LocalPeerStatus;
import io.pekkoraft.internal.group.PeerRegistry;
import io.pekkoraft.internal.raft.wal.WalExtension;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * The health checks of a node. Each check waits at most {@code pekko-raft.health.timeout} for the
 * replies of the peers. Thread-safe.
 *
 * <p>A test can replace this extension by a subclass, with an {@code ExtensionSetup} for {@link
 * #ID}.
 */
public class Health implements Extension {
  /** The id of this extension, with which a test can replace it. */
  public static final ExtensionId<Health> ID = new ExtensionKey<>(Health::new);

  private final ActorSystem<?> system;
  private final Duration timeout;
  private final SortedMap<String, Supplier<List<ReadinessProblem>>> conditions =
      new ConcurrentSkipListMap<>();

  protected Health(ActorSystem<?> system) {
    this.system = system;
    this.timeout = system.settings().config().getDuration("pekko-raft.health.timeout");
  }

  /** Returns the health checks of the given actor system. */
  public static Health get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Runs a check for Pekko Management. The check passes if the application does not use this
   * library, because Pekko Management runs the check even if the library is only on the class path.
   */
  static CompletionStage<Boolean> check(
      ClassicActorSystemProvider provider, Function<Health, CompletionStage<HealthReport>> check) {
    var system = Adapter.toTyped(provider.classicSystem());
    return PeerRegistry.isUsed(system) || system.hasExtension(ID)
        ? check.apply(get(system)).thenApply(HealthReport::isHealthy)
        : CompletableFuture.completedStage(true);
  }

  /**
   * Whether the node should receive requests: its embedded journal is open, its peers are running,
   * have caught up with their groups and know their leaders, and each {@linkplain #require
   * condition} is met. An event group without a quorum does not count while this node reaches most
   * stores, because no other node could serve that group either. A node with a new data directory
   * first waits until another node may stop.
   */
  public CompletionStage<HealthReport> ready() {
    return reportsOfCheckedPeers()
        .thenApply(reports -> HealthReport.ofReadiness(reports, nodeProblems(reports)));
  }

  /**
   * Whether the node has started: like {@link #ready}, but ignores problems that this node can't
   * solve, such as a group without a reachable quorum.
   */
  public CompletionStage<HealthReport> started() {
    return reportsOfCheckedPeers()
        .thenApply(reports -> HealthReport.ofStartup(reports, nodeProblems(reports)));
  }

  /**
   * Whether the node should keep running: each peer answers within the timeout, whatever its state.
   * Peers that have failed are ignored.
   */
  public CompletionStage<HealthReport> alive() {
    return LocalPeerStatus.ask(system, timeout).thenApply(HealthReport::ofLiveness);
  }

  /**
   * The reports of the peers of this node, except for replicas that are being moved to or from this
   * node and are currently not voters of their group.
   */
  private CompletionStage<List<LocalPeerStatus.PeerReport>> reportsOfCheckedPeers() {
    return LocalPeerStatus.ask(system, timeout)
        .thenApply(
            reports ->
                reports.stream()
                    .filter(report -> isVoter(report) || !LocalPeerStatus.isMoving(system, report))
                    .filter(report -> !isLeftToCondition(report))
                    .toList());
  }

  private static boolean isVoter(LocalPeerStatus.PeerReport report) {
    return report.status().filter(RaftStatus::isVoter).isPresent();
  }

  private boolean isLeftToCondition(LocalPeerStatus.PeerReport report) {
    return HealthReport.lacksOnlyQuorum(report)
        && LocalPeerStatus.hasQuorumCondition(system, report);
  }

  private List<ReadinessProblem> nodeProblems(List<LocalPeerStatus.PeerReport> reports) {
    var journalProblem = WalExtension.problem(system);
    if (journalProblem.isPresent()) {
      return List.of(
          ReadinessProblem.local("The journal is unavailable: " + journalProblem.get() + "."));
    }
    return reports.isEmpty() && conditions.isEmpty()
        ? List.of(ReadinessProblem.local("No peer is running on this node."))
        : conditions.values().stream().flatMap(condition -> condition.get().stream()).toList();
  }

  /**
   * Adds a condition for readiness. A node without peers can be ready only if it has at least one
   * condition.
   *
   * @param name the name of the condition; replaces an earlier condition with the same name
   * @param problems returns the problems that prevent readiness; called for each readiness and
   *     startup check, on any thread; must not block
   */
  public void require(String name, Supplier<List<ReadinessProblem>> problems) {
    conditions.put(name, problems);
  }
}
