package io.pekkoraft.internal.entity.region;

import io.pekkoraft.internal.common.pekko.Mailboxes;
import io.pekkoraft.internal.common.util.MessageBatcher;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.entity.EntityEnvironment;
import io.pekkoraft.internal.eventstore.writer.EventWriter;
import io.pekkoraft.internal.group.EntityTraffic;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.sharding.Entity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Runs the replicated entities of all types on this node: a processor for each group, and the
 * region that routes commands. Thread-safe.
 */
public final class EntityRuntime {

  private static final Duration REGION_START_TIMEOUT = Duration.ofSeconds(30);

  private final ActorSystem<?> system;
  private final EntityTypes types;
  private final Placement placement;
  private final int groupCount;
  private final ActorRef<EntityRegion.Message> region;
  private final MessageBatcher<CommandDelivery> commands;
  private final Map<String, List<AskAdmission>> admissionsByType = new ConcurrentHashMap<>();
  private final ToldCommands toldCommands;
  private final EntityTraffic traffic;

  /**
   * Call it before the peers start.
   *
   * @param writers by the numbers of their groups
   */
  public EntityRuntime(
      ActorSystem<?> system,
      EntitySettings settings,
      Placement placement,
      List<EventWriter> writers) {
    this.system = system;
    this.placement = placement;
    this.groupCount = writers.size();
    this.types =
        new EntityTypes(
            Placement.isClusterNode(system) ? Optional.of(RaftNode.get(system)) : Optional.empty());
    this.region = spawnRegion(spawnProcessors(writers, settings));
    this.commands = EntityRegion.batcherFor(region);
    this.traffic = EntityTraffic.get(system);
    this.toldCommands = new ToldCommands(system);
    placement
        .refused()
        .thenAccept(reason -> region.tell(new EntityRegion.Started(Optional.of(reason))));
    placement.placed().thenRun(() -> region.tell(new EntityRegion.Started(Optional.empty())));
  }

  private List<ActorRef<GroupProcessor.Message>> spawnProcessors(
      List<EventWriter> writers, EntitySettings settings) {
    var limits =
        new EntityLimits(settings, MemoryBudget.get(system).bytesFor(MemoryBudget.Share.ENTITIES));
    // Few executors, so that a thread that wakes up finds several tasks. Each group uses all.
    var executors =
        Stream.generate(() -> RaftDispatchers.newEntityExecutor(system))
            .limit(Math.max(1, Runtime.getRuntime().availableProcessors() / 2))
            .toList();
    Executor anyExecutor =
        task -> executors.get(ThreadLocalRandom.current().nextInt(executors.size())).execute(task);
    var processors = new ArrayList<ActorRef<GroupProcessor.Message>>();
    for (var number = 0; number < writers.size(); number++) {
      var environment =
          new EntityEnvironment(system, writers.get(number), anyExecutor, System::nanoTime);
      processors.add(
          system.systemActorOf(
              GroupProcessor.create(
                  id -> types.get(PersistenceIds.typeOf(id)), environment, limits),
              Mailboxes.nameInGroup("raft-processor", Placement.groupName(number)),
              RaftDispatchers.PEERS));
    }
    return processors;
  }

  /** Returns when the region has subscribed to the events of the peers, which may then start. */
  private ActorRef<EntityRegion.Message> spawnRegion(
      List<ActorRef<GroupProcessor.Message>> processors) {
    var subscribed = new CompletableFuture<Done>();
    var router =
        new ClusterCommandRouter(system, placement, () -> subscribed.complete(Done.done()));
    var spawned =
        system.systemActorOf(
            EntityRegion.create(
                Placement.GROUP_PREFIX,
                processors,
                router,
                delivery -> types.isStarted(PersistenceIds.typeOf(delivery.persistenceId()))),
            "raft-region",
            RaftDispatchers.REGION);
    subscribed.orTimeout(REGION_START_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    return spawned;
  }

  public EntityTraffic traffic() {
    return traffic;
  }

  /**
   * Lets this node run the entities of a type.
   *
   * @return the first definition that was registered under the type's name
   */
  public Entity<?> register(Entity<?> entity) {
    traffic.of(entity.typeKey().name()); // Its metrics exist before its first command.
    return types.register(entity);
  }

  /** The definition of an entity type; empty while this node has not registered it. */
  public Optional<Entity<?>> entityType(String name) {
    return Optional.ofNullable(types.get(name));
  }

  /**
   * Fails with an {@link IllegalStateException} if this node, or a reachable node with replicas,
   * has started the type. This node must know the placement.
   */
  public CompletionStage<Void> requireRetired(String type, Duration timeout) {
    var nodes =
        IntStream.range(0, groupCount)
            .mapToObj(placement::peers)
            .flatMap(List::stream)
            .flatMap(peer -> placement.nodeOf(peer).stream());
    return types.requireRetired(type, nodes, timeout);
  }

  public ActorRef<EntityRegion.Message> region() {
    return region;
  }

  /** Each type has its own admission control, so that a slow type does not shut out the others. */
  public AskAdmission admissionOf(String type, String persistenceId) {
    return admissionsByType
        .computeIfAbsent(
            type, absent -> Stream.generate(AskAdmission::new).limit(groupCount).toList())
        .get(Slices.groupOf(persistenceId, groupCount));
  }

  /** Sends a command to the leader of its group. The delivery's listener gets the outcome. */
  public void send(CommandDelivery delivery) {
    commands.tell(delivery);
  }

  /** Sends a command that becomes a dead letter if it fails. */
  public void tell(String persistenceId, Object command) {
    send(
        toldCommands.deliveryOf(
            persistenceId, command, traffic.of(PersistenceIds.typeOf(persistenceId))));
  }
}
