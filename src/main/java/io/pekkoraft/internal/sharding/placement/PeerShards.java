package io.pekkoraft.internal.sharding.placement;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.util.RaftDispatchers;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.cluster.sharding.typed.ShardingMessageExtractor;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.cluster.sharding.typed.javadsl.StartEntity;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.ClusterSingletonManagerSettings;
import org.jspecify.annotations.Nullable;

/**
 * Starts and stops the peers on this node's store. The peers of entity groups run as entities of
 * Pekko Cluster Sharding, with one shard for each store.
 */
final class PeerShards {
  private static final String TYPE = "raft-peers";

  private static final Config COORDINATOR_OVERRIDES =
      ConfigFactory.parseString(
          """
          retry-interval = 200ms
          waiting-for-state-timeout = 500ms
          updating-state-timeout = 500ms
          coordinator-state { write-majority-plus = 0, read-majority-plus = 0 }
          """);

  private final ActorSystem<?> system;
  private final PlacementView placementView;
  private final Function<String, Optional<Behavior<Void>>> createPeer;
  private final Map<String, RunningPeer> running = new ConcurrentHashMap<>();

  /** The stores whose shards were requested, and whether the coordinator has allocated them. */
  private final Map<Integer, Boolean> allocatedByStore = new ConcurrentHashMap<>();

  private final Entity<Stop, ShardingEnvelope<Stop>> entity;
  private volatile @Nullable ActorRef<ShardingEnvelope<Stop>> region;

  /**
   * The peer of the placement group. It runs outside Cluster Sharding, because the shard
   * coordinator itself needs the placement table.
   */
  private volatile @Nullable ActorRef<Stop> placementPeer;

  /** How often {@link #placementPeer} was started; makes its actor name unique. */
  private int placementPeerStarts;

  private record RunningPeer(int store, CompletableFuture<Done> stopped) {
    private RunningPeer(int store) {
      this(store, new CompletableFuture<>());
    }
  }

  /** Stops a peer. It is sent only within a node. */
  private record Stop() {}

  /**
   * @param role the cluster role of the nodes with a store; empty if all nodes have a store
   * @param createPeer creates the peer of a group; empty when it may not run on this node
   */
  PeerShards(
      ActorSystem<?> system,
      String role,
      PlacementView placementView,
      Function<String, Optional<Behavior<Void>>> createPeer) {
    this.system = system;
    this.placementView = placementView;
    this.createPeer = createPeer;
    var self = Cluster.get(system).selfMember().uniqueAddress();
    var entity =
        Entity.of(
                EntityTypeKey.create(Stop.class, TYPE),
                context -> {
                  var name = PeerName.parse(context.getEntityId());
                  allocatedByStore.put(name.store(), true);
                  return entityBehavior(name);
                })
            .withEntityProps(RaftDispatchers.PEERS)
            .withSettings(settings(system))
            .withAllocationStrategy(new StoreAllocation(placementView::nodeOf, self.address()))
            .withMessageExtractor(new PeerName.Extractor(self.longUid()));
    this.entity = role.isEmpty() ? entity : entity.withRole(role);
  }

  /**
   * Starts this node's shard region, unless it is running. The shard coordinator needs replies from
   * a majority of the nodes, so the nodes have to start their regions at about the same time.
   */
  void startRegion() {
    if (region == null) {
      region = ClusterSharding.get(system).init(entity);
    }
  }

  /**
   * The Cluster Sharding settings, with shorter retry intervals and timeouts than Pekko's defaults,
   * because a restarted node can't start its peers until the shard coordinator answers. Shorter
   * timeouts are safe, because a node starts only the peers of its own store.
   */
  static ClusterShardingSettings settings(ActorSystem<?> system) {
    var config =
        COORDINATOR_OVERRIDES.withFallback(
            system.settings().config().getConfig("pekko.cluster.sharding"));
    return ClusterShardingSettings.fromConfig(config)
        .withNoPassivationStrategy()
        .withRememberEntities(false)
        // In Pekko 1.7, stateStoreModeDdata() returns the persistence mode.
        .withStateStoreMode(ClusterShardingSettings.StateStoreModeDData$.MODULE$)
        // The coordinator would otherwise wait for the split brain resolver's down-removal-margin.
        .withCoordinatorSingletonSettings(
            ClusterSingletonManagerSettings.create(system).withRemovalMargin(Duration.ofMillis(1)));
  }

  private Behavior<Stop> entityBehavior(PeerName name) {
    var group = name.group();
    var isOwnStore = placementView.ownStore().equals(Optional.of(name.store()));
    var peer = isOwnStore ? createPeer.apply(group) : Optional.<Behavior<Void>>empty();
    return Behaviors.setup(
        context -> {
          if (peer.isEmpty()) {
            return Behaviors.stopped();
          }
          context.spawn(peer.get(), "peer", RaftDispatchers.PEERS);
          running.putIfAbsent(group, new RunningPeer(name.store()));
          return Behaviors.receive(Stop.class)
              .onMessage(Stop.class, stop -> Behaviors.stopped())
              .onSignal(
                  PostStop.class,
                  stopped -> {
                    running.remove(group).stopped().complete(Done.done());
                    return Behaviors.same();
                  })
              .build();
        });
  }

  /** The groups whose peers run on this node. */
  Set<String> runningGroups() {
    return running.keySet();
  }

  /** Whether peers of this node can't start, because the coordinator has not allocated a shard. */
  boolean isWaitingForCoordinator() {
    return allocatedByStore.containsValue(false);
  }

  /** Starts the peer of a group on this node's store, unless it is running. */
  void start(int store, String group) {
    if (running.containsKey(group)) {
      return;
    }
    if (group.equals(PlacementTable.GROUP)) {
      running.put(group, new RunningPeer(store));
      placementPeer =
          system.systemActorOf(
              entityBehavior(new PeerName(store, group)),
              "raft-placement-peer-" + ++placementPeerStarts,
              RaftDispatchers.PEERS);
    } else {
      allocatedByStore.putIfAbsent(store, false);
      region.tell(StartEntity.create(Stop.class, new PeerName(store, group).toString()));
    }
  }

  /** Stops the peer of a group on a store, if it is running. */
  CompletionStage<Done> stop(int store, String group) {
    var peer = running.get(group);
    if (peer == null || peer.store() != store) {
      return CompletableFuture.completedStage(Done.done());
    }
    if (group.equals(PlacementTable.GROUP)) {
      placementPeer.tell(new Stop());
    } else {
      region.tell(new ShardingEnvelope<>(new PeerName(store, group).toString(), new Stop()));
    }
    return peer.stopped();
  }

  /** The id of a peer as an entity: the number of its store and the name of its group. */
  private record PeerName(int store, String group) {
    private static PeerName parse(String entityId) {
      var separator = entityId.indexOf('|');
      return new PeerName(
          Integer.parseInt(entityId.substring(0, separator)), entityId.substring(separator + 1));
    }

    @Override
    public String toString() {
      return store + "|" + group;
    }

    private static final class Extractor
        extends ShardingMessageExtractor<ShardingEnvelope<Stop>, Stop> {
      private final long nodeUid;

      private Extractor(long nodeUid) {
        this.nodeUid = nodeUid;
      }

      @Override
      public String entityId(ShardingEnvelope<Stop> envelope) {
        return envelope.entityId();
      }

      @Override
      public String shardId(String entityId) {
        return new ShardId(parse(entityId).store(), nodeUid).toString();
      }

      @Override
      public Stop unwrapMessage(ShardingEnvelope<Stop> envelope) {
        return envelope.message();
      }
    }
  }
}
