package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.common.util.FormatVersions;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.entity.EntityEnvironment;
import io.pekkoraft.internal.entity.region.CommandDelivery;
import io.pekkoraft.internal.entity.region.EntityLimits;
import io.pekkoraft.internal.entity.region.EntitySettings;
import io.pekkoraft.internal.entity.region.GroupProcessor;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.eventstore.replica.ReplicaStateMachine;
import io.pekkoraft.internal.eventstore.writer.EventWriters;
import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;

/**
 * Runs an application's entities in the simulator. Each process runs the production code that
 * routes commands, runs entities and stores events. Events and snapshots are serialized; commands
 * and replies are not. Only the test's thread may use this class.
 *
 * <pre>{@code
 * SimulatedEntities.simulation().overSeeds(10, cluster -> {
 *   var entities = SimulatedEntities.start(cluster, 3, Entity.of(KEY, context -> new Account()));
 *   var reply = entities.ask(PeerId.of("p1"), KEY, "alice", GetBalance::new);
 *   entities.chaos(Duration.ofSeconds(10));
 * });
 * }</pre>
 */
public final class SimulatedEntities {
  /** The virtual time after which {@link #ask} fails. */
  public static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** Entities are passivated early, so that short runs load them often. */
  private static final Duration PASSIVATE_IDLE_AFTER = Duration.ofMillis(500);

  private static final int HEAP_BYTES = 4096;

  private final Cluster cluster;
  private final List<String> groups;
  private final List<SiblingGroup> siblings;
  private final Map<String, Entity<?>> types = new TreeMap<>();
  private final Map<PeerId, SimulatedRouter> routers = new TreeMap<>();
  private final SplittableRandom random;

  private SimulatedEntities(Cluster cluster, int groupCount, Entity<?>... entities) {
    this.cluster = cluster;
    this.random = cluster.random();
    this.groups =
        IntStream.range(0, groupCount).mapToObj(number -> Processes.GROUP_PREFIX + number).toList();
    this.siblings = groups.stream().skip(1).map(cluster::newSiblingGroup).toList();
    for (var entity : entities) {
      types.put(entity.typeKey().name(), entity);
    }
  }

  /** A simulation of three processes that can run entities. */
  public static Simulation simulation() {
    return Simulation.of(ReplicaStateMachine::new);
  }

  /**
   * Restarts the processes of a {@link #simulation()} with these entity types.
   *
   * @param groups the number of event groups, from 1 to 1024. Faults affect all of them; the
   *     cluster's methods about leaders and members concern the first
   */
  public static SimulatedEntities start(Cluster cluster, int groups, Entity<?>... types) {
    if (groups < 1 || groups > Slices.COUNT) {
      throw new IllegalArgumentException(
          "groups must be from 1 to " + Slices.COUNT + ", but was " + groups + ".");
    }
    var entities = new SimulatedEntities(cluster, groups, types);
    cluster.runInEachProcess(entities::start);
    return entities;
  }

  private void start(PeerProcess process) {
    var system = process.system();
    var defaults = EntitySettings.of(system);
    var limits =
        new EntityLimits(
            new EntitySettings(PASSIVATE_IDLE_AFTER, defaults.maxWaiting()), HEAP_BYTES);

    var grouping = Grouping.first(groups.size());
    var writers =
        EventWriters.start(
            system,
            () -> grouping,
            Processes.GROUP_PREFIX,
            cluster.settings(),
            new ClusterClock(
                () -> 1000 * (1 + cluster.time().toMillis()), () -> cluster.time().toNanos()),
            /* cores= */ 2,
            FormatVersions.SUPPORTED::newest,
            List::of);
    IntFunction<ActorRef<GroupProcessor.Message>> processors =
        number ->
            system.systemActorOf(
                GroupProcessor.create(
                    id -> types.get(PersistenceIds.typeOf(id)),
                    new EntityEnvironment(
                        system,
                        writers.of(number),
                        task -> execute(process, task),
                        process::nanoTime),
                    limits),
                "processor-" + number,
                Props.empty());
    routers.put(
        process.peer(),
        new SimulatedRouter(cluster, process, routers, grouping.layout(), processors));
    siblings.forEach(group -> group.start(process.node()));
  }

  /** Delays some tasks, as slow handlers do. */
  private void execute(PeerProcess process, Runnable task) {
    if (random.nextInt(20) == 0) {
      cluster.later(Duration.ofMillis(random.nextInt(20)), () -> process.node().execute(task));
    } else {
      process.node().execute(task);
    }
  }

  /** The latest process of a peer. */
  public PeerProcess process(PeerId peer) {
    return routers.get(cluster.network().requirePeer(peer)).process();
  }

  /**
   * Sends a command from the process of a peer, and does not wait.
   *
   * @return completes while virtual time advances, at the latest after {@link #TIMEOUT}; do not
   *     block on it. Fails with a {@link RaftException} that tells whether the command took effect
   * @throws IllegalArgumentException if the peer or the type is unknown
   */
  public <Command, Reply> CompletableFuture<Reply> ask(
      PeerId from,
      EntityTypeKey<Command> type,
      String entityId,
      Function<ActorRef<Reply>, Command> command) {
    if (!types.containsKey(type.name())) {
      throw new IllegalArgumentException(
          "The entity type " + type.name() + " was not passed to start.");
    }
    var router = routers.get(cluster.network().requirePeer(from));
    var sender = router.process();
    var reply = new CompletableFuture<Reply>();
    ActorRef<Reply> replyTo =
        StubActorRef.of(
            sender.node(),
            value ->
                routers
                    .get(World.currentNode().peer())
                    .process()
                    .send(sender, false, () -> reply.complete(value)));
    var delivery =
        CommandDelivery.of(
            sender::nanoTime,
            PersistenceIds.of(type.name(), entityId),
            command.apply(replyTo),
            reply::completeExceptionally,
            TIMEOUT);
    router.route(delivery);
    cluster.later(
        TIMEOUT,
        () ->
            reply.completeExceptionally(
                delivery
                    .cancel()
                    .orElseGet(
                        () ->
                            new OutcomeUnknown(
                                "Entity " + entityId + " has not replied in time."))));
    return reply;
  }

  /**
   * Injects random faults for {@code duration} of virtual time, like {@link Chaos#run}. Members
   * change and disks are lost only if there is one group. Use {@link Cluster#later} to send
   * commands meanwhile, and {@link Cluster#recover()} to end the faults.
   */
  public void chaos(Duration duration) {
    Chaos.run(
        cluster,
        duration,
        new Chaos.Workload() {
          /** A batch of a writer that has never claimed the group, which the fence must refuse. */
          @Override
          public Command<?> command(int number, RandomGenerator unused) {
            return new ReplicaCommand.Batch(
                Long.MAX_VALUE, number + 1, Mutations.builder().build());
          }

          @Override
          public boolean allowsMembershipChanges() {
            return siblings.isEmpty();
          }
        });
  }
}
