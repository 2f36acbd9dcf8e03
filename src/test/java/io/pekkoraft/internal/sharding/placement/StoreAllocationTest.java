package io.pekkoraft.internal.sharding.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.DeadLetterActorRef;
import org.apache.pekko.actor.RootActorPath;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.IndexedSeq;
import scala.jdk.javaapi.CollectionConverters;

class StoreAllocationTest {
  private static final Address N1 = new Address("pekko", "shop", "n1", 7400);
  private static final Address N2 = new Address("pekko", "shop", "n2", 7400);
  private static final ShardId REQUESTED = new ShardId(3, -17);

  private final Map<ActorRef, IndexedSeq<String>> allocations = new HashMap<>();
  private Optional<Address> knownNode = Optional.empty();

  /** Registers a region that runs the given shards. Only the path of its reference is used. */
  private ActorRef region(Address node, ShardId... shards) {
    var path = new RootActorPath(node, "/").child("region-" + allocations.size());
    var region = new DeadLetterActorRef(null, path, null);
    var ids = List.of(shards).stream().map(ShardId::toString).toList();
    allocations.put(region, CollectionConverters.asScala(ids).toIndexedSeq());
    return region;
  }

  private boolean isAllocatedTo(ActorRef requester) {
    var result =
        new StoreAllocation(peer -> knownNode, N1)
            .allocateShard(requester, REQUESTED.toString(), allocations)
            .value();
    return result.isDefined() && result.get().get().equals(requester);
  }

  @Test
  @DisplayName("a shard is allocated to the requester if no other node is known to have its store")
  void allocatesToRequester() {
    region(N1, new ShardId(1, 5));

    assertThat(isAllocatedTo(region(N2))).isTrue();
  }

  @Test
  @DisplayName("a shard is allocated only to the node that is known to have its store")
  void followsKnownNode() {
    knownNode = Optional.of(N1);

    assertThat(isAllocatedTo(region(N2))).isFalse();
    assertThat(isAllocatedTo(region(N1))).isTrue();
  }

  @Test
  @DisplayName("a shard is not allocated while another node runs a shard of the same store")
  void refusesCopy() {
    region(N1, new ShardId(REQUESTED.store(), 5));

    assertThat(isAllocatedTo(region(N2))).isFalse();
  }

  @Test
  @DisplayName("a restarted node gets a shard while the shard of its previous process is allocated")
  void allocatesAfterRestart() {
    region(N2, new ShardId(REQUESTED.store(), 5));

    assertThat(isAllocatedTo(region(N2))).isTrue();
  }

  @Test
  @DisplayName("a shard is not allocated to a region that is stopping or is not registered")
  void refusesInactiveRegion() {
    var requester = region(N2);
    allocations.remove(requester);

    assertThat(isAllocatedTo(requester)).isFalse();
  }
}
