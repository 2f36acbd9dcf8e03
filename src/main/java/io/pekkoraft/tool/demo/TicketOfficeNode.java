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

  private volatile boolean stopped;

  /**
   * @param adminPort the port of the node's console; 0 for any free port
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

  /** Chooses a free port if the preferred one is in use. Completes with the server's URL. */
  private CompletionStage<String> serveConsole(int port) {
    return RaftManagement.bind(system, HOST, port)
        .exceptionallyCompose(inUse -> RaftManagement.bind(system, HOST, 0))
        .thenApply(
            binding ->
                RaftHttp.scheme(system) + "://" + HOST + ":" + binding.localAddress().getPort());
  }

  ActorSystem<?> system() {
    return system;
  }

  /** Whether the shows accept commands through this node. */
  boolean isReady() {
    var store = ready.toCompletableFuture();
    return store.isDone() && !store.isCompletedExceptionally() && joined.isDone();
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

  /** Sends a command through this node. If the node stops before the reply, the ask times out. */
  <R> CompletionStage<R> ask(
      String show, Function<ActorRef<R>, TicketOffice.Command> command, Duration timeout) {
    try {
      // The timer of the ask stops with the node's actor system, so the client needs its own.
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

  /** The cluster, as this node sees it. */
  Cluster cluster() {
    return Cluster.get(system);
  }

  /**
   * Whether this node is in a cluster without that member. A downed node sees no members at all.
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

  /** Whether {@link #kill} or {@link #terminate} was called. */
  boolean isStopped() {
    return stopped;
  }

  /** Terminates the actor system. Called when the whole demo stops. */
  void terminate() {
    stopped = true;
    system.terminate();
  }
}
