package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.PeerId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.sharding.ShardCoordinator.AbstractShardAllocationStrategy;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.concurrent.Future$;
import scala.concurrent.Promise$;

/**
 * Allocates a store's shard to the node that requests it, unless a node with another address is
 * known to have the store or runs a shard of the store.
 */
final class StoreAllocation extends AbstractShardAllocationStrategy {
  private final Function<PeerId, Optional<Address>> nodeOf;
  private final Address self;

  /**
   * @param nodeOf see {@link PlacementView#nodeOf}
   * @param self the address of this node
   */
  StoreAllocation(Function<PeerId, Optional<Address>> nodeOf, Address self) {
    this.nodeOf = nodeOf;
    this.self = self;
  }

  @Override
  public Future<ActorRef> allocateShard(
      ActorRef requester, String shardId, Map<ActorRef, IndexedSeq<String>> allocations) {
    var store = ShardId.parse(shardId).store();
    var node = addressOf(requester);
    var isOwner =
        allocations.containsKey(requester)
            && nodeOf.apply(PlacementTable.peerOn(store)).map(node::equals).orElse(true)
            && !runsElsewhere(store, node, allocations);
    // Refuse with a future that never completes; the region then asks again. With a failed
    // future, Pekko would log an error whenever a node with a store leaves.
    return isOwner
        ? Future$.MODULE$.successful(requester)
        : Promise$.MODULE$.<ActorRef>apply().future();
  }

  /** Another region with the address of {@code node} belongs to a process that has ended. */
  private boolean runsElsewhere(
      int store, Address node, Map<ActorRef, IndexedSeq<String>> allocations) {
    return allocations.entrySet().stream()
        .filter(region -> !addressOf(region.getKey()).equals(node))
        .anyMatch(region -> region.getValue().exists(id -> ShardId.parse(id).store() == store));
  }

  private Address addressOf(ActorRef region) {
    var address = region.path().address();
    return address.hasLocalScope() ? self : address;
  }

  /** Shards are never rebalanced: the placement driver moves single replicas. */
  @Override
  public Future<Set<String>> rebalance(
      Map<ActorRef, IndexedSeq<String>> allocations, Set<String> inProgress) {
    return Future$.MODULE$.successful(Set.of());
  }
}
