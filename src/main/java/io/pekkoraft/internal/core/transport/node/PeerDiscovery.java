package io.pekkoraft.internal.core.transport.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.PeerAddresses;
import io.pekkoraft.internal.core.transport.request.NodeService;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.pattern.StatusReply;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discovers the members that have joined a Raft group since the application configured its fixed
 * map from peers (group members) to nodes. This node periodically asks the group's other nodes, in
 * turn, for the current members and their addresses. This class also answers such requests from
 * other nodes.
 *
 * <p>Discovery runs even while the application sends no requests. Otherwise an idle client that
 * knows only the nodes n1 to n3 could no longer find the group after n4 to n6 have replaced them.
 *
 * <p>A node without a peer of the group also follows a listed member to another address. Members
 * learn of such a move through {@link AddressExchange}, which shares the turns of this class.
 *
 * <p>A node reports only the members in the Raft configuration of its own peer. It may also know
 * the addresses of peers that are not members, but it does not pass those on.
 */
final class PeerDiscovery implements NodeService {
  static final String SERVICE = "pekko-raft-members/1";

  private static final Logger LOG = LoggerFactory.getLogger(PeerDiscovery.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /**
   * The maximum number of groups that one {@link #tick} handles. This limits the traffic of a node
   * with many groups, at the cost of querying each group less often.
   */
  private static final int GROUPS_PER_TICK = 20;

  private final RaftNode node;
  private final PeerAddresses addresses;
  private final AddressExchange changes;
  private final Supplier<LocalPeers> localPeers;
  private final Set<String> groups = ConcurrentHashMap.newKeySet();
  private final Queue<Turn> rotation = new ConcurrentLinkedQueue<>();

  /**
   * The entry of one group in the rotation of discovery requests.
   *
   * @param count the number of requests that were sent for the group so far, which selects the next
   *     node to ask
   * @param due the earliest time for the next request, in nanoseconds of the monotonic clock
   */
  private record Turn(String group, long count, long due) {}

  /**
   * The reply to a discovery request, which lists the members of a group and their nodes. The
   * request itself consists only of the group's name.
   */
  record Members(long groupId, boolean isFromLeader, List<Member> members) {
    SortedMap<PeerId, Address> addresses() {
      var addresses = new TreeMap<PeerId, Address>();
      for (var member : members) {
        addresses.put(PeerId.of(member.peer()), AddressFromURIString.parse(member.node()));
      }
      return addresses;
    }
  }

  record Member(String peer, String node) {}

  PeerDiscovery(
      RaftNode node,
      PeerAddresses addresses,
      AddressExchange changes,
      Supplier<LocalPeers> localPeers) {
    this.changes = changes;
    this.node = node;
    this.addresses = addresses;
    this.localPeers = localPeers;
  }

  /**
   * Returns the name of the group that a discovery request asks about, or empty if the message is
   * not a request to this service.
   */
  static Optional<String> groupOf(NodeMessage message) {
    return message instanceof ServiceRequest request && request.service().equals(SERVICE)
        ? Optional.of(new String(request.content(), UTF_8))
        : Optional.empty();
  }

  boolean contains(String group) {
    return groups.contains(group);
  }

  synchronized void remove(String group) {
    groups.remove(group);
    rotation.removeIf(turn -> turn.group().equals(group));
  }

  synchronized void add(String group) {
    if (groups.add(group)) {
      rotation.add(new Turn(group, 0, node.systemClock().nanoTime()));
    }
  }

  /**
   * Sends the discovery requests that are due. The node calls this method on each tick of its
   * failure detector, from one thread at a time.
   */
  synchronized void tick() {
    for (var left = Math.min(groups.size(), GROUPS_PER_TICK); left > 0; left--) {
      Optional.ofNullable(rotation.poll()).map(this::askIfDue).ifPresent(rotation::add);
    }
  }

  private Turn askIfDue(Turn turn) {
    var now = node.systemClock().nanoTime();
    var group = turn.group();
    var nodes = now - turn.due() < 0 ? List.<Address>of() : otherReachableNodes(group);
    if (nodes.isEmpty()) {
      return turn;
    }
    var asked = nodes.get((int) (turn.count() % nodes.size()));
    changes.gossip(group, asked);
    node.call(asked, SERVICE, group.getBytes(UTF_8), TIMEOUT)
        .thenApply(reply -> RaftCbor.read(Bytes.wrap(reply.getValue()), Members.class))
        .thenAccept(members -> record(group, asked, members)); // On failure, the next turn retries.
    return new Turn(group, turn.count() + 1, now + INTERVAL.toNanos());
  }

  private List<Address> otherReachableNodes(String group) {
    return addresses.peersOf(group).stream()
        .flatMap(peer -> addresses.of(group, peer).stream())
        .filter(other -> !other.equals(node.address()) && node.isReachable(other))
        .toList();
  }

  private void record(String group, Address asked, Members reply) {
    var ownId = localPeers.get().groupIdOf(group);
    if (!ownId.equals(GroupId.NONE) && ownId.value() != reply.groupId()) {
      return; // The reply has no group id, or the id of a different group with the same name.
    }
    var members = reply.addresses();
    members.forEach((peer, address) -> {
      if (addresses.recordMember(group, peer, address, node::isReachable)) {
        LOG.info("Node {} reports that member {}/{} runs on {}", asked, group, peer, address);
      }
    });
    if (!changes.isOpen(group)) {
      for (var peer : addresses.followMembers(group, members, node::isReachable)) {
        LOG.info(
            "Node {} reports that member {}/{} has moved to {}",
            asked,
            group,
            peer,
            members.get(peer));
      }
    }
    if (reply.isFromLeader()) {
      addresses.forgetFormerMembers(group, members.keySet(), node::isReachable);
    }
  }

  @Override
  public CompletionStage<StatusReply<byte[]>> call(byte[] content, Duration timeout) {
    var group = new String(content, UTF_8);
    return addresses.peersOf(group).stream()
        .flatMap(peer ->
            localPeers
                .get()
                .askHere(group, peer, replyTo -> new GetStatus(replyTo.narrow()), timeout)
                .stream())
        .findFirst()
        .map(status -> status.thenApply(it -> membersOf(group, (RaftStatus) it)))
        .orElse(CompletableFuture.completedStage(new Members(0, false, List.of())))
        .thenApply(members -> StatusReply.success(RaftCbor.write(members)));
  }

  private Members membersOf(String group, RaftStatus status) {
    var members =
        status.configuration().configuration().peers().stream()
            .flatMap(peer ->
                addresses.of(group, peer).stream()
                    .map(address -> new Member(peer.value(), address.toString())))
            .toList();
    return new Members(status.groupId().value(), status.isLeader(), members);
  }
}
