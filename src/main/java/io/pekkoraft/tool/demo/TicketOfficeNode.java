package io.pekkoraft.tool.demo;

import com.typesafe.config.Config;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.group.Explanations;
import io.pekkoraft.internal.http.RaftHttp;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.store.javadsl.PlacementAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;

/**
 * A node of the ticket office demo, from its start until it stops; a restart creates a new
 * instance. The node is an actor system in the Pekko Cluster.
 */
final class TicketOfficeNode {
  static final String SYSTEM_NAME = "ticket-office";
  static final String HOST = "127.0.0.1";

  private final ActorSystem<Void> system;
  private final Shows shows;
  private final SalesProjection sales;
  private final CompletionStage<Done> ready;
  private final CompletableFuture<String> adminUrl;
  private final CompletableFuture<Done> joined = new CompletableFuture<>();
  private final Set<CompletableFuture<?>> pendingReplies = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  /**
   * @param adminPort the port of the node's console; 0 for any free port
   */
  TicketOfficeNode(Config config, int adminPort) {
    system = ActorSystem.create(Behaviors.empty(), SYSTEM_NAME, config);
    try {
      ready = RaftStore.get(system).ready();
      shows = Shows.start(system);
      adminUrl = serveConsole(adminPort).toCompletableFuture();
    } catch (RuntimeException e) {
      system.terminate();
      throw e;
    }

    sales = new SalesProjection(system);
    Cluster.get(system).registerOnMemberUp(() -> joined.complete(Done.done()));
  }

  /** Chooses a free port if the preferred one is in use. Completes with the server's URL. */
  private CompletionStage<String> serveConsole(int port) {
    return RaftManagement.bind(system, HOST, port)
        .exceptionallyCompose(inUse -> RaftManagement.bind(system, HOST, 0))
        .thenApply(
            binding ->
                RaftHttp.scheme(system) + "://" + HOST + ":" + binding.localAddress().getPort());
  }

  /** Completes when the replicated shows accept commands. */
  CompletionStage<Done> ready() {
    return ready;
  }

  /** Whether the replicated and the plain shows accept commands through this node. */
  boolean isReady() {
    var replicated = ready.toCompletableFuture();
    return replicated.isDone() && !replicated.isCompletedExceptionally() && joined.isDone();
  }

  /** Completes when the node is a cluster member. */
  CompletionStage<Done> joined() {
    return joined;
  }

  /** The URL of the node's console; empty while that server does not accept requests. */
  Optional<String> adminUrl() {
    return adminUrl.isDone() && !adminUrl.isCompletedExceptionally()
        ? Optional.of(adminUrl.join())
        : Optional.empty();
  }

  /**
   * Completes when the actor system has terminated, so that its address and data can be used again.
   */
  CompletionStage<Done> terminated() {
    return system.getWhenTerminated();
  }

  /**
   * Sends a command to a show through this node. The result fails with {@link OutcomeUnknown} if
   * the node is already stopped, or is killed before the reply arrives.
   */
  <Reply> CompletionStage<Reply> ask(
      String show, Function<ActorRef<Reply>, TicketOffice.Command> command, Duration timeout) {
    var pendingReply = new CompletableFuture<Reply>();
    pendingReplies.add(pendingReply);
    pendingReply.whenComplete((reply, failure) -> pendingReplies.remove(pendingReply));
    if (stopped) {
      pendingReply.completeExceptionally(outcomeUnknown());
      return pendingReply;
    }
    try {
      shows
          .ask(show, command, timeout)
          .whenComplete(
              (reply, failure) -> {
                if (failure == null) {
                  pendingReply.complete(reply);
                } else {
                  pendingReply.completeExceptionally(failure);
                }
              });
    } catch (RuntimeException e) {
      pendingReply.completeExceptionally(e);
    }
    return pendingReply;
  }

  private static OutcomeUnknown outcomeUnknown() {
    return new OutcomeUnknown("The node stopped before it replied to the command.");
  }

  /** The interface for inspecting and changing the placement of replicas. */
  PlacementAdmin placement() {
    return RaftStore.get(system).placement();
  }

  SalesProjection sales() {
    return sales;
  }

  /** The cluster, as this node sees it. */
  Cluster cluster() {
    return Cluster.get(system);
  }

  /**
   * The numbers of a node's peers, by state.
   *
   * @param leading the number of peers that lead their groups
   * @param serving the number of peers that know their leader, or are being moved
   * @param expected the number of peers that should run on the node
   */
  record PeerCounts(int leading, int serving, int expected) {}

  /**
   * Counts the node's peers. A peer that does not reply within {@code timeout} counts as neither
   * leading nor serving.
   */
  CompletionStage<PeerCounts> countPeers(Duration timeout) {
    return Explanations.ofLocalPeers(system, timeout)
        .thenApply(
            reports -> {
              var statuses = reports.stream().flatMap(peer -> peer.status().stream()).toList();
              var leading = statuses.stream().filter(RaftStatus::isLeader).count();
              var serving = statuses.stream().filter(TicketOfficeNode::isServing).count();
              return new PeerCounts((int) leading, (int) serving, reports.size());
            });
  }

  /**
   * Whether the peer has recovered and knows its leader. A peer that is not a voter of its group
   * needs no leader: it is being moved to or from this node.
   */
  private static boolean isServing(RaftStatus status) {
    return status.role() != RaftStatus.Role.RECOVERING
        && (status.leader().isPresent() || !status.isVoter());
  }

  /**
   * Imitates {@code kill -9} within this process. The network is disconnected first, because a
   * terminating actor system would otherwise tell the other nodes that its actors have stopped,
   * which a killed process cannot do.
   *
   * @param others the addresses of the other nodes
   */
  void kill(Stream<Address> others) {
    stopped = true;
    RaftNode.get(system).disconnect();
    NetworkPartition.isolate(system, others);
    pendingReplies.forEach(pendingReply -> pendingReply.completeExceptionally(outcomeUnknown()));
    system.terminate();
  }

  /**
   * Leaves the cluster gracefully.
   *
   * @return completes when the actor system has terminated
   */
  CompletionStage<Done> leave() {
    stopped = true;
    return CoordinatedShutdown.get(system)
        .runAll(CoordinatedShutdown.clusterLeavingReason())
        .thenCompose(done -> terminated());
  }

  /** Whether {@link #kill}, {@link #leave} or {@link #terminate} was called. */
  boolean isStopped() {
    return stopped;
  }

  /** Terminates the actor system. Called when the whole demo stops. */
  void terminate() {
    stopped = true;
    system.terminate();
  }
}
