package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.RaftMetrics;
import io.pekkoraft.internal.eventstore.replica.ReplicaStateMachine;
import io.pekkoraft.internal.group.PeerFactory;
import io.pekkoraft.internal.group.PeerRegistry;
import io.pekkoraft.internal.raft.peer.PeerSetup.PeerEnvironment;
import io.pekkoraft.internal.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.raft.protocol.Envelope;
import io.pekkoraft.internal.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.raft.protocol.PeerNetwork;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;

/**
 * A further group in the processes of a {@link Cluster}. It shares their disks, event stores and
 * links, and so their faults. Its members never change, and the Raft oracles do not observe it.
 */
final class SiblingGroup {
  private final String name;
  private final SimulatedClient.Shared shared;
  private final SimulatedFailureDetector failureDetector;
  private final Map<PeerId, Consumer<Envelope>> receivers = new TreeMap<>();

  SiblingGroup(String name, SimulatedClient.Shared shared) {
    this.name = name;
    this.shared = shared;
    this.failureDetector = new SimulatedFailureDetector(shared.world(), shared.network());
  }

  /** Starts the group's peer in a process that has just started. */
  void start(Node node) {
    if (!shared.peers().contains(node.peer())) {
      return;
    }
    var environment =
        new PeerEnvironment(
            networkOf(node),
            node::nanoTime,
            shared.world().random(),
            () -> node.disk().snapshots(name),
            event -> {
              shared.record(node.peer(), event.toString());
              node.system().eventStream().tell(new EventStream.Publish<>(event));
            },
            RaftMetrics.NONE,
            shared.settings().quiescence().isOn()
                ? failureDetector.of(node)
                : PeerFailureDetector.UNKNOWN,
            MemoryBudget.unlimited());
    var peer =
        PeerFactory.create(
            name,
            node.peer(),
            Configuration.of(PeerId.sorted(shared.peers())),
            new ReplicaStateMachine(),
            shared.settings(),
            environment,
            node.disk()::detectedLosses);
    node.system().systemActorOf(shared.processes().watching(node, peer), name, Props.empty());
  }

  private PeerNetwork networkOf(Node node) {
    var local = PeerRegistry.get(node.system()).networkOf(name, node.peer());
    return new PeerNetwork() {
      @Override
      public void register(ActorRef<RaftMessage> self) {
        local.register(self);
        receivers.put(
            node.peer(),
            envelope -> {
              if (node.isAlive()) {
                shared.world().runAs(node, () -> self.tell(envelope));
              }
            });
      }

      @Override
      public void unregister() {
        local.unregister();
      }

      @Override
      public void send(PeerId to, Envelope envelope) {
        shared
            .network()
            .carry(node.peer(), to, () -> receivers.getOrDefault(to, lost -> {}).accept(envelope));
      }
    };
  }
}
