package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.ClockedCalls;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.transport.request.NodeService;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/** A service that runs on each node, and calls itself on the node of a group's leader. */
public abstract class LeaderService implements PeerLinks, NodeService {
  private final String name;
  private final Placement placement;

  /** Empty without a cluster. */
  private final Optional<RaftNode> node;

  private volatile boolean isPlaced;

  protected LeaderService(Placement placement, String name) {
    this.name = name;
    this.placement = placement;
    this.node = placement.node();
    placement.placed().thenRun(() -> isPlaced = true);
  }

  protected final void startServing() {
    node.ifPresent(own -> new ClockedCalls(own, name).serve(this));
  }

  /** Until then, this node may be configured for another number of groups than the cluster has. */
  protected final boolean isPlaced() {
    return isPlaced;
  }

  @Override
  public final List<PeerId> peers(int group) {
    return isPlaced ? placement.peers(group) : List.of();
  }

  protected final boolean isLocal(PeerId peer) {
    return placement.nodeOf(peer).equals(node.map(RaftNode::address));
  }

  /** The node of a peer, if it is another node and reachable. */
  protected final Optional<Address> remoteNodeOf(PeerId peer) {
    return placement
        .nodeOf(peer)
        .filter(address -> !address.equals(node.orElseThrow().address()))
        .filter(address -> node.orElseThrow().uidOf(address).isPresent());
  }

  /** Whether the send queue to the node of a peer has capacity for one more small request. */
  public final boolean hasCapacity(PeerId peer) {
    return placement.nodeOf(peer).filter(node.orElseThrow()::hasCapacity).isPresent();
  }

  /** For calls to this service on other nodes. */
  protected final ClockedCalls calls() {
    return new ClockedCalls(node.orElseThrow(), name);
  }
}
