package io.pekkoraft.internal.entity.region;

import io.pekkoraft.internal.common.pekko.Mailboxes;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.MessageBatcher;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.entity.EntityEnvironment;
import io.pekkoraft.internal.eventstore.writer.EventWriters;
import io.pekkoraft.internal.group.EntityTraffic;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.node.RunningTypes;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.raft.persistence.MemoryBudget;
import io.pekkoraft.sharding.Entity;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Runs the replicated entities of all types on this node: a processor for each group that serves,
 * and the region that routes commands. The first {@code RaftSharding.init} starts it on top of the
 * {@link Node}, so an application of the journal has none. Thread-safe.
 */
public final class EntityRuntime implements Extension {

  private static final ExtensionKey<EntityRuntime> ID = new ExtensionKey<>(EntityRuntime::new);

  private final ActorSystem<?> system;
  private final Map<String, Entity<?>> types = new ConcurrentHashMap<>();
  private final RunningTypes runningTypes;
  private final Placement placement;

  private final ActorRef<EntityRegion.Message> region;
  private final MessageBatcher<CommandDelivery> commands;

  private final ToldCommands toldCommands;
  private final EntityTraffic traffic;

  private volatile Admissions admissions;

  /** The admission controls of one layout: for each type, one for each group. */
  private record Admissions(GroupLayout layout, Map<String, List<AskAdmission>> byType) {

    AskAdmission of(String type, String persistenceId) {
      var ofType = byType.get(type); // Unlike computeIfAbsent, it never takes a lock.
      if (ofType == null) {
        ofType =
            byType.computeIfAbsent(
                type, absent -> Stream.generate(AskAdmission::new).limit(layout.count()).toList());
      }
      return ofType.get(Slices.groupOf(persistenceId, layout.count()));
    }
  }

  private EntityRuntime(ActorSystem<?> system) {
    var settings = EntitySettings.of(system);
    var node = Node.get(system);
    this.system = system;
    this.placement = node.placement();
    placement.reportRaftEntities(); // Early, so that a new cluster begins with enough groups.
    this.runningTypes = node.runningTypes();
    this.region = spawnRegion(processors(node.writers(), settings));
    this.commands = EntityRegion.batcherFor(region);
    this.traffic = EntityTraffic.get(system);
    this.toldCommands = new ToldCommands(system);
    placement.onGrouping(
        grouping -> {
          if (admissions == null || !admissions.layout().equals(grouping.layout())) {
            admissions = new Admissions(grouping.layout(), new ConcurrentHashMap<>());
          }
        });
    EntityRegion.follow(region, placement);
  }

  /**
   * Starts the runtime at the first call, and the node if necessary; throws like {@link Node#get}.
   */
  public static EntityRuntime get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** The runtime, if it was started. */
  public static Optional<EntityRuntime> find(ActorSystem<?> system) {
    return system.hasExtension(ID) ? Optional.of(get(system)) : Optional.empty();
  }

  private IntFunction<ActorRef<GroupProcessor.Message>> processors(
      EventWriters writers, EntitySettings settings) {
    var limits =
        new EntityLimits(settings, MemoryBudget.get(system).bytesFor(MemoryBudget.Share.ENTITIES));
    // Few executors, so that a thread that wakes up finds several tasks. Each group uses all.
    var executors =
        Stream.generate(() -> RaftDispatchers.newEntityExecutor(system))
            .limit(Math.max(1, Runtime.getRuntime().availableProcessors() / 2))
            .toList();
    Executor anyExecutor =
        task -> executors.get(ThreadLocalRandom.current().nextInt(executors.size())).execute(task);
    return number ->
        system.systemActorOf(
            GroupProcessor.create(
                id -> types.get(PersistenceIds.typeOf(id)),
                new EntityEnvironment(system, writers.of(number), anyExecutor, System::nanoTime),
                limits),
            Mailboxes.nameInGroup("raft-processor", Placement.groupName(number)),
            RaftDispatchers.PEERS);
  }

  private ActorRef<EntityRegion.Message> spawnRegion(
      IntFunction<ActorRef<GroupProcessor.Message>> processors) {
    return system.systemActorOf(
        EntityRegion.create(
            Placement.GROUP_PREFIX,
            processors,
            new ClusterCommandRouter(system, placement),
            delivery -> types.containsKey(PersistenceIds.typeOf(delivery.persistenceId()))),
        "raft-region",
        RaftDispatchers.REGION);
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
    runningTypes.add(entity.typeKey().name());
    return types.computeIfAbsent(entity.typeKey().name(), name -> entity);
  }

  /** The definition of an entity type; empty while this node has not registered it. */
  public Optional<Entity<?>> entityType(String name) {
    return Optional.ofNullable(types.get(name));
  }

  public ActorRef<EntityRegion.Message> region() {
    return region;
  }

  /** Each type has its own admission control, so that a slow type does not shut out the others. */
  public AskAdmission admissionOf(String type, String persistenceId) {
    return admissions.of(type, persistenceId);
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
