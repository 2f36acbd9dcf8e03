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
 * Runs the startup, readiness and liveness checks of a node, which correspond to the probes of
 * Kubernetes. The checks ask the peers (Raft group members) on this node for their {@link Problem
 * problems}, and wait at most 900 ms for the replies. The library and the application can add
 * further conditions to the startup and readiness checks with {@link #require}. This class is
 * thread-safe.
 *
 * <pre>{@code
 * var cold = Problem.notStarted("The cache is cold.");
 * Health.get(system).require("cache", () -> cache.isWarm() ? List.of() : List.of(cold));
 * }</pre>
 *
 * <p>A test can replace this extension with a subclass, using an {@code ExtensionSetup} for {@link
 * #ID}.
 */
@ApiMayChange
public class Health implements Extension {
  /**
   * The maximum time that a check waits for the replies of the peers. It is shorter than the 1
   * second that a kubelet and Pekko Management wait for a check by default.
   */
  private static final Duration TIMEOUT = Duration.ofMillis(900);

  /** The id of this extension. A test can use the id to replace the extension. */
  public static final ExtensionId<Health> ID = new ExtensionKey<>(Health::new);

  private final ActorSystem<?> system;

  private final SortedMap<String, Supplier<List<Problem>>> conditions =
      new ConcurrentSkipListMap<>();

  /**
   * Creates the extension. The constructor is protected so that a test can replace the extension
   * with a subclass.
   */
  protected Health(ActorSystem<?> system) {
    this.system = system;
  }

  /** Returns the health checks of the given actor system. */
  public static Health get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Runs the readiness check, which determines whether the node should receive requests. The node
   * is normally ready if all of the following are true:
   *
   * <ul>
   *   <li>The embedded journal, in which the peers store their Raft logs, is open.
   *   <li>The node's peers are running, have caught up with their groups, know their leaders, and
   *       have no other problem that {@linkplain Problem#fails fails} this check, such as a stalled
   *       disk.
   *   <li>Each {@linkplain #require condition} is met.
   * </ul>
   *
   * The event store, which holds the data of Pekko Persistence, consists of several Raft groups,
   * and one group without a quorum should not make all nodes unready. A quorum that is missing
   * because nodes are unreachable therefore does not count while the node reaches a quorum of at
   * least one of these groups, and also a majority of all nodes that hold replicas of the event
   * store.
   *
   * <p>A node with a new, empty data directory ({@code pekko-raft.data-dir}) may replace a node
   * whose replicas were lost. Some groups then lack a replica, and stopping another node could cost
   * them their quorum. A rolling restart stops the next node as soon as the new node is ready, so
   * the new node normally becomes ready only when another node could safely be stopped.
   */
  public CompletionStage<HealthReport> ready() {
    return run(Check.READY);
  }

  /**
   * Runs the startup check. The check is like {@link #ready}, but ignores problems that this node
   * cannot solve, such as a group without a reachable quorum.
   */
  public CompletionStage<HealthReport> started() {
    return run(Check.STARTED);
  }

  /**
   * Runs the liveness check, which determines whether the node should keep running. The check
   * passes if each peer on this node responds within the timeout, even if the peer reports
   * problems. A peer that has stopped with an error does not fail this check.
   */
  public CompletionStage<HealthReport> alive() {
    return peers().thenApply(peers -> report(Check.ALIVE, peers, List.of()));
  }

  /**
   * Asks the peers on this node for their problems. The result omits a group that runs one of the
   * application's state machines through {@code ClusterRaft} in two cases: while the group is being
   * bootstrapped, and while it lacks a quorum because too few of its replicas are on reachable
   * nodes where the application has registered the state machine. Including such a group could make
   * all of its nodes fail the check at the same time.
   */
  private CompletionStage<List<Explanation>> peers() {
    return ExplanationCollector.ofLocalPeers(system, TIMEOUT)
        .thenApply(all ->
            all.stream().filter(peer -> !onNode(node -> node.isInactive(peer.group()))).toList());
  }

  private CompletionStage<HealthReport> run(Check check) {
    return peers()
        .thenApply(all ->
            all.stream().filter(peer -> !isInTransit(peer) && !isLeftToCondition(peer)).toList())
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

  /**
   * Returns true if the peer does not currently report that it is a voter, and its replica is being
   * moved to or from this node or has already been moved away.
   */
  private boolean isInTransit(Explanation peer) {
    return peer.status().filter(RaftStatus::isVoter).isEmpty()
        && onNode(node -> node.isMoving(peer.group(), peer.peer()));
  }

  /**
   * Returns true if the peer's {@linkplain #cause main problem} is that it has no leader and cannot
   * reach a quorum, and a separate {@linkplain #require condition} is responsible for that problem.
   * The readiness and startup checks then ignore the peer.
   *
   * <p>This applies to the groups whose replicas the library places on nodes automatically. The
   * condition ({@code QuorumCondition}) checks only the groups that hold the event store's data, or
   * the placement group if there is no event store.
   */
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
   * Adds a condition that must be met for the node to be ready. A node without peers can be ready
   * only if it has at least one condition.
   *
   * @param name the name of the condition. The condition replaces an earlier condition with the
   *     same name
   * @param problems a function that returns the problems that prevent readiness, or an empty list
   *     if the condition is met. The readiness and startup checks call the function on any thread,
   *     and it must not block. Create the problems with {@link Problem#notStarted} or {@link
   *     Problem#notReady}
   */
  public void require(String name, Supplier<List<Problem>> problems) {
    conditions.put(name, problems);
  }
}
