package io.pekkoraft.admin.health;

import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Check;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * The health checks of a node. Each check waits at most 900 ms for the replies of the peers.
 * Thread-safe.
 *
 * <pre>{@code
 * var cold = Problem.notStarted("The cache is cold.");
 * Health.get(system).require("cache", () -> cache.isWarm() ? List.of() : List.of(cold));
 * }</pre>
 *
 * <p>A test can replace this extension by a subclass, with an {@code ExtensionSetup} for {@link
 * #ID}.
 */
@ApiMayChange
public class Health implements Extension {
  /** Below the 1 s that a kubelet and Pekko Management wait for a check by default. */
  private static final Duration TIMEOUT = Duration.ofMillis(900);

  /** The id of this extension, with which a test can replace it. */
  public static final ExtensionId<Health> ID = new ExtensionKey<>(Health::new);

  private final ActorSystem<?> system;

  private final SortedMap<String, Supplier<List<Problem>>> conditions =
      new ConcurrentSkipListMap<>();

  /** For a subclass that replaces this extension. */
  protected Health(ActorSystem<?> system) {
    this.system = system;
  }

  /** Returns the health checks of the given actor system. */
  public static Health get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Whether the node should receive requests: its embedded journal is open, its peers are running,
   * have caught up with their groups and know their leaders, and each {@linkplain #require
   * condition} is met. An event group without a quorum does not count while this node reaches most
   * stores, because no other node could serve that group either. A node with a new data directory
   * first waits until another node may stop.
   */
  public CompletionStage<HealthReport> ready() {
    return run(Check.READY);
  }

  /**
   * Whether the node has started: like {@link #ready}, but ignores problems that this node can't
   * solve, such as a group without a reachable quorum.
   */
  public CompletionStage<HealthReport> started() {
    return run(Check.STARTED);
  }

  /**
   * Whether the node should keep running: each peer answers within the timeout, whatever its state.
   * Peers that have failed are ignored.
   */
  public CompletionStage<HealthReport> alive() {
    return peers().thenApply(peers -> report(Check.ALIVE, peers, List.of()));
  }

  /**
   * Leaves out the machine groups that wait for other nodes. They do so on all nodes at once, so
   * these would all fail the check.
   */
  private CompletionStage<List<Explanation>> peers() {
    return ExplanationCollector.ofLocalPeers(system, TIMEOUT)
        .thenApply(
            all ->
                all.stream()
                    .filter(peer -> !onNode(node -> node.isInactive(peer.group())))
                    .toList());
  }

  private CompletionStage<HealthReport> run(Check check) {
    return peers()
        .thenApply(
            all ->
                all.stream()
                    .filter(peer -> !isInTransit(peer) && !isLeftToCondition(peer))
                    .toList())
        .thenApply(peers -> report(check, peers, nodeProblems(peers)));
  }

  private HealthReport report(Check check, List<Explanation> peers, List<Problem> ofNode) {
    var problems =
        Stream.concat(ofNode.stream(), peers.stream().flatMap(peer -> cause(peer).stream()));
    return HealthRules.report(check, peers.size(), problems, onNode(RaftNode::hasJustStarted));
  }

  private Optional<Problem> cause(Explanation peer) {
    return HealthRules.cause(peer, status -> ExplanationCollector.reachesQuorum(system, status));
  }

  /** Whether the replica is being moved to or from this node, and is no voter at present. */
  private boolean isInTransit(Explanation peer) {
    return peer.status().filter(RaftStatus::isVoter).isEmpty()
        && onNode(node -> node.isMoving(peer.group(), peer.peer()));
  }

  /** Whether a condition, instead of the peer, decides what the lack of its quorum means. */
  private boolean isLeftToCondition(Explanation peer) {
    return cause(peer).filter(it -> it.kind() == Kind.QUORUM_UNREACHABLE).isPresent()
        && onNode(node -> node.locatorChecksQuorum(peer.group()));
  }

  private boolean onNode(Predicate<RaftNode> condition) {
    return RaftNode.find(system).filter(condition).isPresent();
  }

  private List<Problem> nodeProblems(List<Explanation> peers) {
    var journalProblem = WalExtension.problem(system);
    if (journalProblem.isPresent()) {
      return List.of(
          Problem.notStarted("The journal is unavailable.")
              .withAdvice("Cause: " + journalProblem.get() + "."));
    }
    return peers.isEmpty() && conditions.isEmpty()
        ? List.of(Problem.notStarted("No peer is running on this node."))
        : conditions.values().stream().flatMap(condition -> condition.get().stream()).toList();
  }

  /**
   * Adds a condition for readiness. A node without peers can be ready only if it has at least one
   * condition.
   *
   * @param name the name of the condition; replaces an earlier condition with the same name
   * @param problems returns the problems that prevent readiness; called for each readiness and
   *     startup check, on any thread; must not block. Create them with {@link Problem#notStarted}
   *     or {@link Problem#notReady}
   */
  public void require(String name, Supplier<List<Problem>> problems) {
    conditions.put(name, problems);
  }
}
