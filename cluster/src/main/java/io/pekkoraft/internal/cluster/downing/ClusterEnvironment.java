package io.pekkoraft.internal.cluster.downing;

import io.pekkoraft.internal.cluster.downing.rules.DowningEnvironment;
import io.pekkoraft.internal.cluster.downing.rules.DowningEnvironment.ProcessState;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.cluster.downing.rules.MemberState;
import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The production implementation of {@link DowningEnvironment}. A {@code DowningNode} decides when
 * cluster members are downed. It runs on a periodic timer tick, and exchanges <em>lease
 * messages</em>, with which each member renews its time-limited right to stay in the cluster.
 *
 * <p>This class connects the {@code DowningNode} to Pekko Cluster, to the library's network
 * transport, and to the placement table. That table records which nodes hold the Raft replicas, and
 * which members have been evicted (ordered to leave the cluster). This class is not thread-safe;
 * {@link DowningActor} owns it.
 */
final class ClusterEnvironment implements DowningEnvironment {
  private static final Logger LOG = LoggerFactory.getLogger(DowningExtension.class);
  private static final String SERVICE = "raft-leases";

  private final ClusterMembers cluster;
  private final DowningExtension downing;
  private final ActorSystem<?> system;
  private final ClusterClock clock;
  private final Consumer<byte[]> inbox;

  /**
   * A cache of parsed addresses. The periodic ticks need the addresses of the members again and
   * again, and parsing them each time would be a large part of the cost of a tick.
   */
  private final Map<String, Address> parsedAddresses = new WeakHashMap<>();

  /**
   * Creates the environment, which starts to listen for lease messages once this node's {@code
   * ClusterPlacement} has started. That component runs the node's replicas and provides access to
   * the transport.
   *
   * @param inbox the callback that receives the serialized lease messages for this node. It may be
   *     called on any thread
   */
  ClusterEnvironment(ActorSystem<?> system, ClusterMembers cluster, Consumer<byte[]> inbox) {
    this.cluster = cluster;
    this.downing = DowningExtension.get(system);
    this.system = system;
    this.clock = ClusterClock.get(system);
    this.inbox = inbox;
    downing.whenConnected(placement -> placement.node().orElseThrow().listen(SERVICE, inbox));
  }

  private ClusterPlacement placement() {
    return downing.placement().orElseThrow();
  }

  private Address addressOf(NodeIncarnation node) {
    return parsedAddresses.computeIfAbsent(node.address(), text -> node.parsedAddress());
  }

  private RaftNode transport() {
    return placement().node().orElseThrow();
  }

  @Override
  public List<MemberState> members() {
    return cluster.states();
  }

  @Override
  public void down(NodeIncarnation member) {
    cluster.down(member);
  }

  @Override
  public void logDowned(NodeIncarnation member) {
    table()
        .flatMap(table -> table.evictionOf(member))
        .ifPresent(eviction ->
            LOG.warn(
                "Member {} is downed. It was evicted because {}.",
                member,
                eviction.reason().description()));
  }

  @Override
  public void downSelf(String reason) {
    var wasStopping = CoordinatedShutdown.get(system).getShutdownReason().isPresent();
    cluster.down(cluster.self());
    if (wasStopping) {
      // Log at INFO, because this is expected when all nodes shut down together: the last nodes are
      // still running when the quorum that renews their leases is gone, and a member whose lease
      // expires downs itself.
      LOG.info(
          "Node {} completes its shutdown without the other members, because {}.",
          cluster.self(),
          reason);
    } else {
      LOG.error(
          "Node {} downs itself and shuts down, because {}. Restart it with the same data"
              + " directory.",
          cluster.self(),
          reason);
    }
  }

  @Override
  public void overrideDetector(Map<NodeIncarnation, Boolean> availability) {
    cluster.overrideDetector(availability);
  }

  @Override
  public Optional<PlacementTable> table() {
    return downing.placement().flatMap(placement -> placement.known().table());
  }

  @Override
  public Optional<Integer> ownDataDir() {
    var known = placement().known();
    return known.ownDataDir().filter(number -> !known.refused().isDone());
  }

  @Override
  public Map<Integer, Long> presentDataDirs() {
    var table = table().orElseThrow();
    var present = new HashMap<Integer, Long>();
    placement()
        .known()
        .directory()
        .orElseThrow()
        .present()
        .forEach((id, node) ->
            table
                .dataDirNumberOf(id)
                .ifPresent(number -> present.put(number, node.membership().self())));
    return present;
  }

  @Override
  public CompletionStage<?> evict(long number, NodeIncarnation member, Reason reason) {
    return placement()
        .operations()
        .orElseThrow()
        .evict(new Eviction(number, member, reason, clock.read().millis()));
  }

  @Override
  public boolean answersPings(NodeIncarnation member) {
    return transport().isReachable(addressOf(member));
  }

  @Override
  public long processUid() {
    return transport().uid();
  }

  @Override
  public ProcessState processOf(NodeIncarnation node, long processUid) {
    var address = addressOf(node);
    if (transport().uidOf(address).equals(Optional.of(processUid))) {
      return ProcessState.RUNNING;
    }
    return transport().hasEnded(address, processUid) ? ProcessState.ENDED : ProcessState.UNKNOWN;
  }

  @Override
  public void send(int voter, Renewal renewal) {
    placement()
        .known()
        .of(PlacementTable.GROUP, PlacementTable.peerOn(voter))
        .ifPresent(node -> send(node, renewal));
  }

  @Override
  public void send(NodeIncarnation member, Grant grant) {
    send(addressOf(member), grant);
  }

  private void send(Address node, LeaseMessage message) {
    if (node.equals(transport().address())) {
      inbox.accept(LeaseFormat.write(message));
    } else {
      transport().tell(node, SERVICE, LeaseFormat.write(message));
    }
  }
}
