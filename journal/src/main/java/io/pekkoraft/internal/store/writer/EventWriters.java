package io.pekkoraft.internal.store.writer;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.core.common.pekko.MailboxLookup;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.store.replica.ReplicaStateMachine;
import io.pekkoraft.internal.store.schema.ProjectionDecider;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Holds the {@link EventWriter} of each event group on this node, and notifies each writer when a
 * local peer gains or loses the leadership of its group. An event group is a Raft group that stores
 * a share of the event store's entities. Its writer executes the group's requests while a local
 * peer is the leader. A writer's actor is spawned on first use. This class is thread-safe.
 */
public final class EventWriters {

  private final ActorSystem<?> system;
  private final WriterSetup setup;

  /**
   * The writers by group number. The map is replaced instead of modified, so that requests can look
   * up their writer without a lock.
   */
  private volatile Map<Integer, EventWriter> writers = Map.of();

  private EventWriters(ActorSystem<?> system, WriterSetup setup) {
    this.system = system;
    this.setup = setup;
  }

  /**
   * Creates the writers' registry, and subscribes it to the role changes of the local peers. Call
   * this method once for each actor system, before the peers start, because a peer reports its
   * election only once.
   *
   * @param groups the number of event groups
   * @param groupPrefix the name of a group is this prefix followed by the group's number
   * @param cores the number of processor cores that are available to this process
   */
  public static EventWriters start(
      ActorSystem<?> system,
      int groups,
      String groupPrefix,
      PeerSettings raft,
      ClusterClock time,
      int cores,
      IntSupplier activeFormat,
      Supplier<List<Eviction>> evictions,
      ProjectionDecider projections,
      SweepSetup sweeps) {
    var timeout = raft.client().timeout();
    var memory = MemoryBudget.get(system);
    var budget =
        new QueueBudget(
            memory.bytesFor(MemoryBudget.Share.REQUESTS),
            memory.bytesFor(MemoryBudget.Share.LARGE_WRITES));
    var started =
        new EventWriters(
            system,
            new WriterSetup(
                new HybridClock(LogicalClock.get(system), time),
                groups,
                cores,
                budget,
                memory.bytesFor(MemoryBudget.Share.HEADS),
                ReplicaStateMachine.maxBatchBytes(raft),
                timeout,
                activeFormat,
                evictions,
                projections,
                sweeps));
    // The local peer that leads each group, by group name. A test may run several peers of a group
    // on one node, so only a role change of the peer in this map counts as a loss of leadership.
    var leaders = new LinkedHashMap<String, PeerId>();
    Behavior<RoleChanged> listener =
        Behaviors.receive((context, change) -> {
          var number = GroupLayout.numberIn(change.group(), groupPrefix);
          if (number.isPresent() && change.role() == RaftStatus.Role.LEADER) {
            leaders.put(change.group(), change.peer());
            started
                .of(number.get())
                .leadershipGained(new PeerReplica(system, change.group(), change.peer(), timeout));
          } else if (leaders.remove(change.group(), change.peer())) {
            started.of(number.orElseThrow()).leadershipLost();
          }
          return Behaviors.same();
        });
    var actor = system.systemActorOf(listener, "raft-writers", RaftDispatchers.PEERS);
    // Use the classic event stream, because unlike with the typed one, the subscription is in
    // effect when the call returns.
    system.classicSystem().eventStream().subscribe(Adapter.toClassic(actor), RoleChanged.class);
    return started;
  }

  /** Returns the writer of the group with the given number, and spawns its actor if necessary. */
  public EventWriter of(int number) {
    var writer = writers.get(number);
    return writer != null ? writer : spawn(number);
  }

  private synchronized EventWriter spawn(int number) {
    if (!writers.containsKey(number)) {
      var name = MailboxLookup.nameInGroup("raft-writer", PlacementTable.groupName(number));
      var actor = system.systemActorOf(WriterActor.create(setup), name, RaftDispatchers.PEERS);
      var next = new TreeMap<>(writers);
      next.put(number, new EventWriter(actor));
      writers = next;
    }
    return writers.get(number);
  }
}
