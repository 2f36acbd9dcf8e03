package io.pekkoraft.tool.demo;

import com.typesafe.config.Config;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.node.http.RaftHttp;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;

/**
 * One run of a node of the ticket office demo. The node is an actor system that joins the Pekko
 * Cluster, runs the entities that represent the shows, stores replicas of the journal, and serves
 * the web console. An instance cannot be restarted: {@link TicketOfficeNodes} creates a new
 * instance each time it starts the node.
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

  private volatile boolean stopped;

  /**
   * Starts the node's actor system, without waiting for the node to join the cluster.
   *
   * @param adminPort the preferred port of the node's web console, or 0 for any free port
   */
  TicketOfficeNode(Config config, int adminPort) {
    system = ActorSystem.create(Behaviors.empty(), SYSTEM_NAME, config);
    try {
      ready = RaftStore.get(system).ready();
      shows = Shows.start(system);
      sales = SalesProjection.start(system);
      adminUrl = serveConsole(adminPort).toCompletableFuture();
    } catch (RuntimeException e) {
      system.terminate();
      throw e;
    }

    Cluster.get(system).registerOnMemberUp(() -> joined.complete(Done.done()));
  }

  /**
   * Starts the HTTP server for the node's web console on the given port, or on any free port if the
   * given port is in use. The returned stage completes with the server's URL.
   */
  private CompletionStage<String> serveConsole(int port) {
    return RaftManagement.bind(system, HOST, port)
        .exceptionallyCompose(inUse -> RaftManagement.bind(system, HOST, 0))
        .thenApply(binding ->
            RaftHttp.scheme(system) + "://" + HOST + ":" + binding.localAddress().getPort());
  }

  ActorSystem<?> system() {
    return system;
  }

  /**
   * Returns true if this node has joined the cluster and the journal has become ready. The node
   * then counts as ready to send commands to the shows.
   */
  boolean isReady() {
    var store = ready.toCompletableFuture();
    return store.isDone() && !store.isCompletedExceptionally() && joined.isDone();
  }

  /**
   * Returns a stage that completes when the node has become a cluster member with the status {@code
   * Up}.
   */
  CompletionStage<Done> joined() {
    return joined;
  }

  /**
   * Returns the URL of the node's web console, or empty if the console's server is still starting
   * or has failed to start.
   */
  Optional<String> adminUrl() {
    return adminUrl.isDone() && !adminUrl.isCompletedExceptionally()
        ? Optional.of(adminUrl.join())
        : Optional.empty();
  }

  /**
   * Returns a stage that completes when the node's actor system has terminated. A new node can then
   * use the same address, and the same directory for its data.
   */
  CompletionStage<Done> terminated() {
    return system.getWhenTerminated();
  }

  /**
   * Sends a command to a show through this node. If the node stops before the reply arrives, the
   * returned stage fails with a timeout.
   */
  <R> CompletionStage<R> ask(
      String show, Function<ActorRef<R>, TicketOffice.Command> command, Duration timeout) {
    try {
      // Add a second timeout, because the timer of the ask stops together with the node's actor
      // system.
      return shows
          .ask(show, command, timeout)
          .toCompletableFuture()
          .copy()
          .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (IllegalStateException terminated) {
      return CompletableFuture.failedStage(new TimeoutException("The node has stopped."));
    }
  }

  SalesProjection sales() {
    return sales;
  }

  /** Returns this node's view of the cluster. */
  Cluster cluster() {
    return Cluster.get(system);
  }

  /**
   * Returns true if this node is up and no longer sees the given address as a cluster member. The
   * method checks this node's own membership too, because a node that has been downed sees no
   * members at all once it has shut down.
   */
  boolean isInClusterWithout(UniqueAddress address) {
    return !hasMember(address)
        && hasMember(cluster().selfUniqueAddress())
        && cluster().selfMember().status().equals(MemberStatus.up());
  }

  private boolean hasMember(UniqueAddress address) {
    return StreamSupport.stream(cluster().state().getMembers().spliterator(), false)
        .anyMatch(member -> member.uniqueAddress().equals(address));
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
    system.terminate();
  }

  /** Returns true if {@link #kill} or {@link #terminate} has been called. */
  boolean isStopped() {
    return stopped;
  }

  /**
   * Terminates the node's actor system without simulating a crash. This method is called when the
   * whole demo stops.
   */
  void terminate() {
    stopped = true;
    system.terminate();
  }
}
