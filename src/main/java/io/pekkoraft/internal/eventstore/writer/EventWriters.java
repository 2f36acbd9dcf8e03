package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.pekko.Mailboxes;
import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.common.util.LogicalClock;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.eventstore.replica.ReplicaStateMachine;
import io.pekkoraft.internal.placement.plan.Eviction;
import io.pekkoraft.internal.raft.persistence.MemoryBudget;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Starts the writers of a node, and connects each to the local peer that leads its group. */
public final class EventWriters {
  private EventWriters() {}

  /**
   * Call it once for an actor system, before the peers start: a peer reports its election only
   * once.
   *
   * @param groups the names of the groups, which run a {@link ReplicaStateMachine}
   * @param cores of this machine; a simulation passes a constant
   * @return the writers, in the order of {@code groups}
   */
  public static List<EventWriter> start(
      ActorSystem<?> system,
      List<String> groups,
      PeerSettings raft,
      ClusterClock time,
      int cores,
      IntSupplier activeFormat,
      Supplier<List<Eviction>> evictions) {
    var timeout = raft.client().timeout();
    var memory = MemoryBudget.get(system);
    var budget =
        new QueueBudget(
            memory.bytesFor(MemoryBudget.Share.REQUESTS),
            memory.bytesFor(MemoryBudget.Share.LARGE_WRITES),
            groups.size());
    var setup =
        new WriterSetup(
            new HybridClock(LogicalClock.get(system), time),
            groups.size(),
            cores,
            budget,
            memory.bytesFor(MemoryBudget.Share.HEADS),
            ReplicaStateMachine.maxBatchBytes(raft),
            timeout,
            activeFormat,
            evictions);
    var writers = new LinkedHashMap<String, EventWriter>();
    for (var group : groups) {
      var name = Mailboxes.nameInGroup("raft-writer", group);
      writers.put(
          group,
          new EventWriter(
              system.systemActorOf(WriterActor.create(setup), name, RaftDispatchers.PEERS)));
    }
    var leaders = new LinkedHashMap<String, PeerId>(); // A test may run several peers of a group.
    Behavior<RoleChanged> listener =
        Behaviors.receiveMessage(
            change -> {
              var writer = writers.get(change.group());
              if (writer != null && change.role() == RaftStatus.Role.LEADER) {
                leaders.put(change.group(), change.peer());
                writer.leadershipGained(
                    new PeerReplica(system, change.group(), change.peer(), timeout));
              } else if (leaders.remove(change.group(), change.peer())) {
                writer.leadershipLost();
              }
              return Behaviors.same();
            });
    var actor = system.systemActorOf(listener, "raft-writers", RaftDispatchers.PEERS);
    // Unlike the typed event stream, the classic one has subscribed when the call returns.
    system.classicSystem().eventStream().subscribe(Adapter.toClassic(actor), RoleChanged.class);
    return List.copyOf(writers.values());
  }
}
