package io.pekkoraft.demo;

import com.typesafe.config.Config;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.demo.Shows.Variant;
import io.pekkoraft.internal.runtime.LocalPeerStatus;
import io.pekkoraft.internal.transport.RaftNode;
import io.pekkoraft.sharding.javadsl.PlacementAdmin;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.time.Duration;
import java.util.Map;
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
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.remote.RARP;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/**
 * One run of a ticket office node: an actor system that is a cluster member, with its share of the
 * Raft peers and of the {@linkplain PlainTicketOffice plain shows}.
 */
final class TicketOfficeNode {
  static final String SYSTEM = "ticket-office";
  static final String HOST = "127.0.0.1";

  private final ActorSystem<Void> system;
  private final Map<Variant, Shows> shows;
  private final CompletionStage<Done> ready;
  private final CompletableFuture<String> adminUrl;
  private final CompletableFuture<Done> joined = new CompletableFuture<>();
  private final Set<CompletableFuture<?>> pendingReplies = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  /**
   * @param port the port of its {@link TicketOfficeAdmin}; 0 for any free port
   */
  TicketOfficeNode(Config config, int port) {
    system = ActorSystem.create(Behaviors.empty(), SYSTEM, config);
    try {
      ready = RaftSharding.get(system).init(TicketOffice.entity());
      PlainTicketOffice.start(ClusterSharding.get(system));
      adminUrl = TicketOfficeAdmin.serve(system, HOST, port).toCompletableFuture();
    } catch (RuntimeException e) {
      system.terminate();
      throw e;
    }
    shows =
        Map.of(Variant.REPLICATED, Shows.replicated(system), Variant.PLAIN, Shows.plain(system));
    Cluster.get(system).registerOnMemberUp(() -> joined.complete(Done.done()));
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

  /** The URL of its {@link TicketOfficeAdmin}; empty while that server does not accept requests. */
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
   * Sends a command to a show through this node; fails with {@link OutcomeUnknown} when the node is
   * killed before the reply, or was stopped earlier.
   */
  <Reply> CompletionStage<Reply> ask(
      Variant variant,
      String show,
      Function<ActorRef<Reply>, TicketOffice.Command> command,
      Duration timeout) {
    var answer = new CompletableFuture<Reply>();
    pendingReplies.add(answer);
    answer.whenComplete((reply, failure) -> pendingReplies.remove(answer));
    if (stopped) {
      answer.completeExceptionally(outcomeUnknown());
      return answer;
    }
    try {
      shows
          .get(variant)
          .ask(show, command, timeout)
          .whenComplete(
              (reply, failure) -> {
                if (failure == null) {
                  answer.complete(reply);
                } else {
                  answer.completeExceptionally(failure);
                }
              });
    } catch (RuntimeException e) {
      answer.completeExceptionally(e);
    }
    return answer;
  }

  private static OutcomeUnknown outcomeUnknown() {
    return new OutcomeUnknown("The node stopped before it replied to the command.");
  }

  /** Shows and controls where the replicas are. */
  PlacementAdmin placement() {
    return RaftSharding.get(system).placement();
  }

  /** The cluster, as this node sees it. */
  Cluster cluster() {
    return Cluster.get(system);
  }

  /**
   * The state of a node's peers.
   *
   * @param leading the number of peers that lead their groups
   * @param serving the number of peers that know their leader, or are being moved
   * @param all the number of peers that should run on the node
   */
  record Peers(int leading, int serving, int all) {
    boolean areServing() {
      return serving == all;
    }
  }

  /** The state of the peers that answer within {@code timeout}. */
  CompletionStage<Peers> peers(Duration timeout) {
    return LocalPeerStatus.ask(system, timeout)
        .thenApply(
            answers -> {
              var known =
                  answers.stream().flatMap(peerReport -> peerReport.status().stream()).toList();
              var leading = known.stream().filter(RaftStatus::isLeader).count();
              var serving = known.stream().filter(TicketOfficeNode::isServing).count();
              return new Peers((int) leading, (int) serving, answers.size());
            });
  }

  /**
   * Whether the peer has recovered and knows its leader. A peer that is not a member of its group
   * needs no leader: it is being moved to or from this node.
   */
  private static boolean isServing(RaftStatus status) {
    return status.role() != RaftStatus.Role.RECOVERING
        && (status.leader().isPresent() || !status.isMember());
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
    NetworkCut.between(system, others);
    pendingReplies.forEach(answer -> answer.completeExceptionally(outcomeUnknown()));
    system.terminate();
  }

  /**
   * Leaves the cluster in an orderly way.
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

  /** Terminates the actor system when the whole demo stops. */
  void terminate() {
    stopped = true;
    system.terminate();
  }

  /** Disconnects the network of an actor system. */
  @SuppressWarnings(
      "deprecation") // ThrottlerTransportAdapter belongs to the deprecated classic remoting.
  static final class NetworkCut {
    private NetworkCut() {}

    /**
     * Drops all messages to and from the other nodes. This needs {@code
     * pekko.remote.artery.advanced.test-mode}, Pekko's own setting for such tests.
     *
     * @param others the addresses of the other nodes
     */
    static void between(ActorSystem<?> system, Stream<Address> others) {
      var transport = ((RARP) RARP.get(system)).provider().transport();
      var both = both();
      others.forEach(
          other ->
              transport.managementCommand(
                  new ThrottlerTransportAdapter.SetThrottle(
                      other, both, ThrottlerTransportAdapter.Blackhole$.MODULE$)));
    }

    /**
     * Returns {@code Direction.Both} by reflection, because Java code can't name this nested Scala
     * object.
     */
    private static ThrottlerTransportAdapter.Direction both() {
      try {
        return (ThrottlerTransportAdapter.Direction)
            Class.forName(ThrottlerTransportAdapter.Direction.class.getName() + "$Both$")
                .getField("MODULE$")
                .get(null);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException(
            "The demo can't cut the network of a node: this version of Pekko has no"
                + " ThrottlerTransportAdapter.Direction.Both. Use the version that Pekko Raft"
                + " needs.",
            e);
      }
    }
  }
}
