package io.pekkoraft.sharding.javadsl;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.health.Health;
import io.pekkoraft.health.ReadinessProblem;
import io.pekkoraft.internal.runtime.GroupPeers;
import io.pekkoraft.internal.runtime.LeaderRouter;
import io.pekkoraft.internal.sharding.ClusterCommandRouter;
import io.pekkoraft.internal.sharding.CommandDelivery;
import io.pekkoraft.internal.sharding.CommandRouter;
import io.pekkoraft.internal.sharding.EntityHandlers;
import io.pekkoraft.internal.sharding.EntityRegion;
import io.pekkoraft.internal.sharding.EntityRepair;
import io.pekkoraft.internal.sharding.EntityStateMachine;
import io.pekkoraft.internal.sharding.GroupCountCheck;
import io.pekkoraft.internal.sharding.GroupProcessor;
import io.pekkoraft.internal.sharding.PayloadCodec;
import io.pekkoraft.internal.sharding.downing.DownUnreachableOnJoin;
import io.pekkoraft.internal.sharding.downing.SeedNodes;
import io.pekkoraft.internal.sharding.placement.ClusterPlacement;
import io.pekkoraft.internal.sharding.placement.ClusterPlacement.TypePlacement;
import io.pekkoraft.internal.util.Ask;
import io.pekkoraft.internal.util.MessageBatcher;
import io.pekkoraft.internal.util.OptionalDependency;
import io.pekkoraft.internal.util.PrintableText;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.GroupCountMismatchException;
import io.pekkoraft.sharding.SerializedEntity;
import io.pekkoraft.sharding.ShardingSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * The entry point for replicated entities. {@link #init} starts a type of entities, {@link
 * #entityRefFor} returns a reference to an entity.
 *
 * <p>The entities of a type are hashed into a fixed number of Raft groups.
 *
 * <p>A test can replace this extension by a subclass, with an {@code ExtensionSetup} for {@link
 * #ID}.
 */
public class RaftSharding implements Extension {
  public static final ExtensionId<RaftSharding> ID = new Id();

  /**
   * The maximum length of an entity id. It is limited because each write to an entity stores the
   * id, and the peers of its group keep the id in memory.
   */
  private static final int MAX_ID_LENGTH = 1000;

  private final ActorSystem<?> system;
  private final Map<String, StartedType> types = new ConcurrentHashMap<>();
  private Optional<ClusterPlacement> clusterPlacement = Optional.empty();

  private record StartedType(
      EntityTypeKey<?> key,
      ActorRef<EntityRegion.Message> region,
      MessageBatcher<CommandDelivery> commands,
      List<RaftGroup> groups,
      Duration tellTimeout,
      CompletionStage<Done> ready,
      EntityRepair repair,
      Optional<TypePlacement> placement) {
    StartedType withPlacement(TypePlacement typePlacement) {
      return new StartedType(
          key, region, commands, groups, tellTimeout, ready, repair, Optional.of(typePlacement));
    }
  }

  private static final class Id extends ExtensionId<RaftSharding> {
    @Override
    public RaftSharding createExtension(ActorSystem<?> system) {
      return new RaftSharding(system);
    }
  }

  protected RaftSharding(ActorSystem<?> system) {
    OptionalDependency.CLUSTER_SHARDING.requireFor("Entities");
    this.system = system;
  }

  /**
   * Returns this extension for an actor system.
   *
   * @throws IllegalStateException if a dependency that entities need is missing
   */
  public static RaftSharding get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Starts a type of entities with the settings of the actor system. */
  public <Command> CompletionStage<Done> init(Entity<Command> entity) {
    return init(entity, ShardingSettings.create(system), RaftSettings.create(system));
  }

  /**
   * Starts a type of entities. Further calls for the same type have no effect.
   *
   * <p>On a Pekko Cluster (with {@code include "pekko-raft-cluster"}), the peers are distributed
   * over the nodes, and move when nodes are added or removed. Call this method on all nodes.
   * Without a cluster, all peers run in this actor system.
   *
   * @return completes when the type has started on this node. Commands may be sent earlier: they
   *     wait until this node knows where the entities are. If the type cannot start, the future
   *     fails with an {@link IllegalStateException}, for example a {@link
   *     GroupCountMismatchException}, and all waiting and later commands fail as well
   * @throws IllegalArgumentException if the type was started with another class of commands, a
   *     setting is invalid, or {@code pekko.cluster.seed-nodes} names only this node although the
   *     groups have several replicas
   */
  public <Command> CompletionStage<Done> init(
      Entity<Command> entity, ShardingSettings settings, RaftSettings raft) {
    var key = entity.typeKey();
    var type =
        types.computeIfAbsent(key.name(), name -> startWithReadinessCheck(entity, settings, raft));
    requireSameCommandClass(key, type);
    return type.ready();
  }

  /**
   * Starts the type. If this fails, the node is reported as not ready, even if the application
   * ignores the exception.
   */
  private <Command> StartedType startWithReadinessCheck(
      Entity<Command> entity, ShardingSettings settings, RaftSettings raft) {
    var name = entity.typeKey().name();
    try {
      var type = start(entity, settings, raft);
      registerReadinessCheck(name, () -> problems(type));
      return type;
    } catch (RuntimeException e) {
      registerReadinessCheck(
          name, () -> List.of(ReadinessProblem.local(String.valueOf(e.getMessage()))));
      throw e;
    }
  }

  private void registerReadinessCheck(String type, Supplier<List<ReadinessProblem>> problems) {
    Health.get(system)
        .require(
            "entities of type " + type,
            () ->
                problems.get().stream()
                    .map(
                        each ->
                            new ReadinessProblem(
                                "Entity type " + type + ": " + each.description(),
                                each.isExternal()))
                    .toList());
  }

  private static List<ReadinessProblem> problems(StartedType type) {
    if (type.placement().isPresent()) {
      return type.placement().get().problems();
    }
    var ready = type.ready().toCompletableFuture();
    if (ready.isDone()) {
      return ready
          .handle(
              (done, failure) ->
                  failure == null
                      ? List.<ReadinessProblem>of()
                      : List.of(ReadinessProblem.local(String.valueOf(failure.getMessage()))))
          .join();
    }
    return List.of(ReadinessProblem.local("its first group has not answered yet."));
  }

  /**
   * Returns the API that shows and controls which nodes hold the replicas.
   *
   * @throws IllegalStateException if no entity type was started on a Pekko Cluster in this actor
   *     system
   */
  public synchronized PlacementAdmin placement() {
    return clusterPlacement
        .map(placement -> new PlacementAdmin(placement.operations()))
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "No entity type has been started on a Pekko Cluster in this actor system."
                        + " Include pekko-raft-cluster in the configuration, and call"
                        + " RaftSharding.init first."));
  }

  /**
   * Lists the entities that are set aside: their state or events cannot be loaded, so their
   * commands are refused.
   *
   * @return a map from entity id to the reason why the entity cannot be loaded
   * @throws IllegalStateException if the type was not started in this actor system
   */
  public CompletionStage<SortedMap<String, String>> setAside(EntityTypeKey<?> typeKey) {
    return typeOf(typeKey).repair().listSetAside();
  }

  /**
   * Exports the serialized content of an entity.
   *
   * @return the content; fails with an {@link IllegalArgumentException} if the type has no entity
   *     with this id
   * @throws IllegalStateException if the type was not started in this actor system
   */
  public CompletionStage<SerializedEntity> serializedEntity(
      EntityTypeKey<?> typeKey, String entityId) {
    return typeOf(typeKey).repair().export(entityId);
  }

  /**
   * Replaces the state and the events of an entity, for example to remove an event that cannot be
   * applied.
   *
   * @param replacement the new content, with the version that was exported
   * @return completes when the entity is replaced; fails with an {@link IllegalStateException} if
   *     the entity has changed since the export
   * @throws IllegalArgumentException if the new content cannot be loaded
   * @throws IllegalStateException if the type was not started in this actor system
   */
  public CompletionStage<Done> replaceEntity(
      EntityTypeKey<?> typeKey, SerializedEntity replacement) {
    return typeOf(typeKey).repair().replace(replacement);
  }

  /**
   * Deletes an entity. Its next command starts with the empty state.
   *
   * @param exported the content that {@link #serializedEntity} returned
   * @return completes when the entity is deleted; fails with an {@link IllegalStateException} if
   *     the entity has changed since the export
   * @throws IllegalStateException if the type was not started in this actor system
   */
  public CompletionStage<Done> deleteEntity(EntityTypeKey<?> typeKey, SerializedEntity exported) {
    return typeOf(typeKey).repair().delete(exported);
  }

  private StartedType typeOf(EntityTypeKey<?> typeKey) {
    var type = types.get(typeKey.name());
    if (type == null) {
      throw new IllegalStateException(
          "The entity type "
              + typeKey.name()
              + " has not been started in this actor system. Call RaftSharding.init first.");
    }
    return type;
  }

  private static void requireSameCommandClass(EntityTypeKey<?> key, StartedType type) {
    if (!type.key().equals(key)) {
      throw new IllegalArgumentException(
          "The entity type "
              + key.name()
              + " was already started with commands of "
              + type.key().commands()
              + ", not of "
              + key.commands()
              + ". Use the same EntityTypeKey everywhere.");
    }
  }

  /**
   * A reference to an entity. The entity need not exist yet.
   *
   * @param entityId any text of at most 1000 characters, without line ends, control characters,
   *     characters that change the direction of text, or unpaired surrogates
   * @throws IllegalArgumentException if the id is invalid, or the type was started with another
   *     class of commands
   * @throws IllegalStateException if the type was not started in this actor system
   */
  public <Command> EntityRef<Command> entityRefFor(
      EntityTypeKey<Command> typeKey, String entityId) {
    Objects.requireNonNull(entityId, "entityId must not be null");
    if (entityId.length() > MAX_ID_LENGTH) {
      throw new IllegalArgumentException(
          "entityId must have at most "
              + MAX_ID_LENGTH
              + " characters, but had "
              + entityId.length()
              + ".");
    }
    if (!PrintableText.isPrintable(entityId)) {
      throw new IllegalArgumentException(
          "entityId must not contain line ends, control characters, characters that change the"
              + " direction of text, or unpaired surrogates, but was \""
              + PrintableText.line(entityId)
              + "\".");
    }
    var type = typeOf(typeKey);
    requireSameCommandClass(typeKey, type);
    return new RegionEntityRef<>(
        system, type.region(), type.commands(), typeKey, entityId, type.tellTimeout(), false);
  }

  /**
   * The groups of a type by their number, for monitoring and administration. Do not send commands
   * to them, and do not change their members.
   *
   * @throws IllegalStateException if the type was not started in this actor system
   */
  public List<RaftGroup> groups(EntityTypeKey<?> typeKey) {
    return typeOf(typeKey).groups();
  }

  /**
   * A group of a type, for monitoring and administration. Do not send commands to it.
   *
   * @param number the number of the group, from 0
   * @throws IndexOutOfBoundsException if the type has no group with this number
   * @throws IllegalStateException if the type was not started in this actor system
   */
  public RaftGroup group(EntityTypeKey<?> typeKey, int number) {
    return typeOf(typeKey).groups().get(number);
  }

  /**
   * The name of a type's group, for monitoring and administration.
   *
   * @param number the number of the group, from 0
   */
  public static String groupName(EntityTypeKey<?> typeKey, int number) {
    return typeKey.name() + "-" + number;
  }

  private <Command> StartedType start(
      Entity<Command> entity, ShardingSettings settings, RaftSettings raft) {
    var handlers = EntityHandlers.of(entity);
    return ClusterPlacement.isClusterNode(system)
        ? startOnCluster(entity.typeKey(), handlers, settings, raft)
        : startInThisSystem(entity.typeKey(), handlers, settings, raft);
  }

  private StartedType startInThisSystem(
      EntityTypeKey<?> key,
      Function<String, ? extends EntityHandlers<?, ?, ?>> handlers,
      ShardingSettings settings,
      RaftSettings raft) {
    var peers = new TreeSet<PeerId>();
    for (var replica = 1; replica <= settings.replicas(); replica++) {
      peers.add(PeerId.of("r" + replica));
    }
    return startGroups(
        key,
        handlers,
        settings,
        number ->
            RaftGroup.spawn(system, groupName(key, number), peers, EntityStateMachine::new, raft),
        CommandRouter.LOCAL,
        raft,
        first -> GroupCountCheck.run(system, key.name(), first, settings));
  }

  private StartedType startOnCluster(
      EntityTypeKey<?> key,
      Function<String, ? extends EntityHandlers<?, ?, ?>> handlers,
      ShardingSettings settings,
      RaftSettings raft) {
    var placement =
        startPlacementOnce(settings).prepare(key.name(), settings, EntityStateMachine::new, raft);
    var type =
        startGroups(
            key,
            handlers,
            settings,
            placement::group,
            new ClusterCommandRouter(system, key.name(), placement),
            raft,
            first -> placement.ready()); // The placement also checks the number of groups.
    return type.withPlacement(placement);
  }

  private synchronized ClusterPlacement startPlacementOnce(ShardingSettings settings) {
    if (clusterPlacement.isEmpty()) {
      SeedNodes.requireOtherSeedNode(system, settings.replicas());
      var placement = ClusterPlacement.start(system);
      clusterPlacement = Optional.of(placement);
      SeedNodes.retryJoining(system);
      DownUnreachableOnJoin.startUnlessConfigured(system, placement::isWaitingForCoordinator);
    }
    return clusterPlacement.get();
  }

  /**
   * Starts a group processor for each group of a type, and the type's entity region.
   *
   * @param group returns the group with the given number
   * @param readiness receives the first group, and returns a future that completes when the region
   *     may forward commands
   */
  private StartedType startGroups(
      EntityTypeKey<?> key,
      Function<String, ? extends EntityHandlers<?, ?, ?>> handlers,
      ShardingSettings settings,
      IntFunction<RaftGroup> group,
      CommandRouter commandRouter,
      RaftSettings raft,
      Function<RaftGroup, CompletionStage<Done>> readiness) {
    var groups = IntStream.range(0, settings.groups()).mapToObj(group).toList();
    var processors = new ArrayList<ActorRef<GroupProcessor.Message>>();
    for (var number = 0; number < groups.size(); number++) {
      var name = groupName(key, number);
      var peers = new GroupPeers(system, name, groups.get(number).admin().peers());
      processors.add(
          system.systemActorOf(
              GroupProcessor.create(
                  new LeaderRouter(peers, raft),
                  handlers,
                  settings,
                  raft.proposals().maxCommandBytes()),
              "raft-processor-" + name,
              RaftDispatchers.PEERS));
    }
    var region =
        system.systemActorOf(
            EntityRegion.create(key.name() + "-", List.copyOf(processors), commandRouter),
            "raft-region-" + key.name(),
            RaftDispatchers.PEERS);
    var ready = startRegion(key, region, readiness.apply(groups.get(0)));
    var repair =
        new EntityRepair(groups, handlers, new PayloadCodec(SerializationExtension.get(system)));
    return new StartedType(
        key,
        region,
        EntityRegion.batcherFor(region),
        groups,
        raft.client().timeout(),
        ready,
        repair,
        Optional.empty());
  }

  private CompletionStage<Done> startRegion(
      EntityTypeKey<?> key,
      ActorRef<EntityRegion.Message> region,
      CompletionStage<Done> readiness) {
    var ready = new CompletableFuture<Done>();
    readiness.whenComplete(
        (done, failure) -> {
          // Tell the region first, because a callback on the result may wait for an entity's reply.
          region.tell(new EntityRegion.Started(Optional.ofNullable(failure)));
          Ask.completing(ready).accept(done, failure);
        });
    system
        .getWhenTerminated()
        .thenRunAsync(
            () ->
                ready.completeExceptionally(
                    new IllegalStateException(
                        "The actor system terminated before the entities of type "
                            + key.name()
                            + " were available.")),
            RaftDispatchers.clients(system));
    return ready;
  }
}
