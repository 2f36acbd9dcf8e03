package io.pekkoraft.internal.entity.region;

import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.health.Health;
import io.pekkoraft.health.ReadinessProblem;
import io.pekkoraft.internal.admin.backup.BackupNode;
import io.pekkoraft.internal.admin.backup.EntityData;
import io.pekkoraft.internal.admin.status.ClusterMonitor;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.common.util.MessageBatcher;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.entity.EntityEnvironment;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.ReplicaStateMachine;
import io.pekkoraft.internal.eventstore.writer.EventWriter;
import io.pekkoraft.internal.eventstore.writer.EventWriters;
import io.pekkoraft.internal.group.EntityTraffic;
import io.pekkoraft.internal.placement.ClusterPlacement;
import io.pekkoraft.internal.placement.LocalPlacement;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.PlacementOperations;
import io.pekkoraft.internal.placement.StartupRequest;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import io.pekkoraft.internal.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.ShardingSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entity groups as this node uses them: their placement, a processor for each group, and the
 * region that routes commands. All entity types share the groups, which start without any type at
 * the first call of {@link #get}. Thread-safe.
 */
public final class EntityGroups implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(EntityGroups.class);
  private static final ExtensionKey<EntityGroups> ID = new ExtensionKey<>(EntityGroups::new);

  /** Separates the entity type from the entity id in a persistence id, as in Pekko. */
  private static final char SEPARATOR = '|';

  /** The idle time before quiescence, unless {@code quiescence.after} sets one. */
  private static final Duration QUIESCENT_AFTER = Duration.ofMillis(250);

  private static final Duration REGION_START_TIMEOUT = Duration.ofSeconds(30);

  /** How long the start waits for the next group to answer. */
  private static final Duration START_PATIENCE = Duration.ofSeconds(10);

  private final ActorSystem<?> system;
  private final EntityTypes types;
  private final Placement placement;
  private final List<RaftGroup> groups;
  private final ActorRef<EntityRegion.Message> region;
  private final MessageBatcher<CommandDelivery> commands;
  private final Map<String, List<AskAdmission>> admissionsByType = new ConcurrentHashMap<>();
  private final ToldCommands toldCommands;
  private final EntityTraffic traffic;
  private final EventClient client;
  private final CompletableFuture<Done> ready = new CompletableFuture<>();

  private EntityGroups(ActorSystem<?> system) {
    this.system = system;
    DataDirectory.requireNoRestore(
        system.settings().config().getString("pekko-raft.data-dir"), IllegalStateException::new);
    var settings = ShardingSettings.create(system);
    var raft = raftSettings(system);
    var setup =
        new Placement.Setup(settings.groups(), settings.replicas(), ReplicaStateMachine::new, raft);
    this.placement =
        Placement.isClusterNode(system)
            ? new ClusterPlacement(system, setup)
            : new LocalPlacement(system, setup);
    if (Placement.hasDataDir(system)) {
      NodeStore.get(system).open();
    }
    this.types =
        new EntityTypes(
            Placement.isClusterNode(system) ? Optional.of(RaftNode.get(system)) : Optional.empty());
    var names = IntStream.range(0, settings.groups()).mapToObj(Placement::groupName).toList();
    var writers = EventWriters.start(system, names, raft, System::currentTimeMillis);
    this.region = spawnRegion(spawnProcessors(writers, settings));
    this.commands = EntityRegion.batcherFor(region);
    this.client = new EventRouter(system, placement, List.copyOf(writers));
    this.traffic = EntityTraffic.get(system);
    this.toldCommands = new ToldCommands(system);
    system.systemActorOf(LeadershipLog.create(names), "raft-leadership-log", RaftDispatchers.PEERS);
    this.groups = placement.start();
    BackupNode.get(system).include(new EntityData(placement, groups, writers, settings.replicas()));
    observeStart();
    ClusterMonitor.get(system)
        .include(
            new ClusterMonitor.Placed(
                Stream.concat(names.stream(), Stream.of(PlacementTable.GROUP)).toList(),
                settings.replicas(),
                () -> placement.operations().flatMap(PlacementOperations::statusIfKnown)));
  }

  /**
   * Returns the groups, and starts them at the first call, which blocks while the journal opens.
   * After a failed start, the node is not ready, and each call throws the same exception.
   *
   * @throws IllegalArgumentException if a setting is invalid
   * @throws IllegalStateException if the data directory is damaged or has an earlier format
   */
  public static EntityGroups get(ActorSystem<?> system) {
    try {
      return ID.apply(system);
    } catch (RuntimeException e) {
      reportFailure(system, e);
      throw e;
    }
  }

  /** The groups, if they were started. */
  public static Optional<EntityGroups> find(ActorSystem<?> system) {
    return system.hasExtension(ID) ? Optional.of(get(system)) : Optional.empty();
  }

  private static RaftSettings raftSettings(ActorSystem<?> system) {
    var config = system.settings().config().getConfig("pekko-raft");
    var after = SettingsReader.durationOrOff(config, "quiescence.after").orElse(QUIESCENT_AFTER);
    return RaftSettings.create(
        config.withValue(
            "quiescence.after", ConfigValueFactory.fromAnyRef(SettingsReader.text(after))));
  }

  private List<ActorRef<GroupProcessor.Message>> spawnProcessors(
      List<EventWriter> writers, ShardingSettings settings) {
    var limits = new EntityLimits(settings, MemoryBudget.get(system).max() / 2);
    // Groups share executors, so that a thread that wakes up finds several tasks.
    var executors =
        Stream.generate(() -> RaftDispatchers.newEntityExecutor(system))
            .limit(Math.max(1, Runtime.getRuntime().availableProcessors() / 2))
            .toList();
    var processors = new ArrayList<ActorRef<GroupProcessor.Message>>();
    for (var number = 0; number < writers.size(); number++) {
      var environment =
          new EntityEnvironment(
              system,
              writers.get(number),
              executors.get(number % executors.size()),
              System::nanoTime);
      processors.add(
          system.systemActorOf(
              GroupProcessor.create(id -> types.get(typeOf(id)), environment, limits),
              "raft-processor-" + Placement.groupName(number),
              RaftDispatchers.PEERS));
    }
    return processors;
  }

  /** Returns when the region has subscribed to the events of the peers, which may then start. */
  private ActorRef<EntityRegion.Message> spawnRegion(
      List<ActorRef<GroupProcessor.Message>> processors) {
    var subscribed = new CompletableFuture<Done>();
    Runnable onStart = () -> subscribed.complete(Done.done());
    var router =
        Placement.isClusterNode(system)
            ? new ClusterCommandRouter(system, placement, onStart)
            : new LocalCommandRouter(onStart);
    var spawned =
        system.systemActorOf(
            EntityRegion.create(
                Placement.GROUP_PREFIX,
                processors,
                router,
                delivery -> types.isStarted(typeOf(delivery.persistenceId()))),
            "raft-region",
            RaftDispatchers.REGION);
    subscribed.orTimeout(REGION_START_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    return spawned;
  }

  private void observeStart() {
    Health.get(system).require("entities", placement::problems);
    placement.refused().thenAccept(this::fail);
    placement.placed().thenRun(() -> region.tell(new EntityRegion.Started(Optional.empty())));
    placement
        .opened()
        .thenCompose(done -> whenGroupsAnswer())
        .whenCompleteAsync(Ask.completing(ready), RaftDispatchers.clients(system));
    system
        .getWhenTerminated()
        .thenRunAsync(
            () ->
                ready.completeExceptionally(
                    new IllegalStateException(
                        "The actor system terminated before the entities were available.")),
            RaftDispatchers.clients(system));
  }

  /**
   * A group without a quorum must not keep the application from serving the others, or its
   * recovery.
   */
  private CompletionStage<Done> whenGroupsAnswer() {
    var requests =
        groups.stream()
            .map(group -> StartupRequest.untilAnswered(system, group.admin()::members))
            .toList();
    return StartupRequest.whileAnswersArrive(system, requests, START_PATIENCE)
        .thenApply(
            silent -> {
              if (silent > 0) {
                LOG.warn(
                    "Entities have started, but {} of the {} groups do not answer yet. If this"
                        + " lasts, see `pekko-raft ctl placement` and `pekko-raft ctl explain`.",
                    silent,
                    groups.size());
              } else {
                LOG.info("Entities have started: all {} groups answer.", groups.size());
              }
              return Done.done();
            });
  }

  private void fail(Throwable reason) {
    reportFailure(system, reason);
    region.tell(new EntityRegion.Started(Optional.of(reason)));
    RaftDispatchers.clients(system).execute(() -> ready.completeExceptionally(reason));
  }

  private static void reportFailure(ActorSystem<?> system, Throwable reason) {
    var problem = ReadinessProblem.local("Entities can't start: " + reason.getMessage());
    Health.get(system).require("entities", () -> List.of(problem));
  }

  /**
   * Completes when this node has opened its store, if it has one, and the leader of each group has
   * answered it, or no further one has for {@link #START_PATIENCE}. Fails with an {@link
   * IllegalStateException} if this node must not use the groups. Callbacks may block.
   */
  public CompletionStage<Done> ready() {
    return ready;
  }

  /** The groups by their numbers. */
  public List<RaftGroup> groups() {
    return groups;
  }

  /** Sends requests to the event store, whichever node leads their group. */
  public EventClient client() {
    return client;
  }

  public EntityTraffic traffic() {
    return traffic;
  }

  public Placement placement() {
    return placement;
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
        IntStream.range(0, groups.size())
            .mapToObj(placement::peers)
            .flatMap(List::stream)
            .flatMap(peer -> placement.nodeOf(peer).stream());
    return types.requireRetired(type, nodes, timeout);
  }

  /** The persistence id of an entity, like Pekko's {@code PersistenceId.of}. */
  public static String persistenceId(String type, String entityId) {
    return type + SEPARATOR + entityId;
  }

  /** The name of the entity type in a persistence id. */
  public static String typeOf(String persistenceId) {
    return persistenceId.substring(0, Math.max(0, persistenceId.indexOf(SEPARATOR)));
  }

  public ActorRef<EntityRegion.Message> region() {
    return region;
  }

  /** Each type has its own admission control, so that a slow type does not shut out the others. */
  public AskAdmission admissionOf(String type, String persistenceId) {
    return admissionsByType
        .computeIfAbsent(type, absent -> groups.stream().map(group -> new AskAdmission()).toList())
        .get(Slices.groupOf(persistenceId, groups.size()));
  }

  /** Sends a command to the leader of its group. The delivery's listener gets the outcome. */
  public void send(CommandDelivery delivery) {
    commands.tell(delivery);
  }

  /** Sends a command that becomes a dead letter if it fails. */
  public void tell(String persistenceId, Object command) {
    send(toldCommands.deliveryOf(persistenceId, command, traffic.of(typeOf(persistenceId))));
  }
}
