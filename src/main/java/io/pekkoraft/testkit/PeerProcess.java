package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.SystemMaterializer;

/** The simulated process of a peer, as seen by application code that runs in the same process. */
public final class PeerProcess {
  private static final Duration LOOKUP_INTERVAL = Duration.ofMillis(50);

  private final SimulatedClient.Shared shared;
  private final Node node;
  private final PeersOnNetwork peers;

  PeerProcess(Node node, SimulatedClient.Shared shared) {
    this.shared = shared;
    this.node = node;
    this.peers = new PeersOnNetwork(node, shared);
    updateReachablePeers();
    // The process finds its own peer as soon as that has started.
    shared.world().after(0, () -> run(() -> peers.updateReference(peer())));
  }

  /**
   * Periodically updates which peers this process can reach, so that the process notices a change
   * only after a delay, as it would with a failure detector.
   */
  private void updateReachablePeers() {
    if (node.isAlive()) {
      // The network also has the peers that have joined later.
      shared.world().runAs(node, () -> shared.network().others().forEach(peers::updateReference));
      shared.world().after(LOOKUP_INTERVAL.toNanos(), this::updateReachablePeers);
    }
  }

  /** The peer that runs in this process. */
  public PeerId peer() {
    return node.peer();
  }

  /** The name of that peer's group. */
  public String group() {
    return PeerProcesses.GROUP;
  }

  /** The actor system of this process. Use it only within {@link #run}. */
  public ActorSystem<?> system() {
    return node.system();
  }

  /**
   * Lets this process run Pekko Streams, such as a subscription. Call it when the application
   * starts, because the first use of streams blocks, which a simulated actor must not.
   */
  public void startStreams() {
    shared.world().boot(node, () -> SystemMaterializer.get(node.system()));
  }

  /** The monotonic clock of this process, in nanoseconds. */
  public long nanoTime() {
    return node.nanoTime();
  }

  /** False once the process has crashed. A restart creates another process. */
  public boolean isAlive() {
    return node.isAlive();
  }

  /** Runs {@code body} in this process, if it is alive. */
  public void run(Runnable body) {
    if (node.isAlive()) {
      shared.world().runAs(node, body);
    }
  }

  /**
   * Sends a message to another process. The message may be lost or delayed.
   *
   * @param inOrder whether the message must arrive after all earlier messages to that process that
   *     were also sent with {@code inOrder}
   * @param delivery runs in the other process when the message arrives
   */
  public void send(PeerProcess to, boolean inOrder, Runnable delivery) {
    Runnable arrival = () -> to.run(delivery);
    if (to == this) {
      arrival.run();
    } else if (inOrder) {
      shared.network().carryInOrder(peer(), to.peer(), arrival);
    } else {
      shared.network().carry(peer(), to.peer(), arrival);
    }
  }

  /** Adds an event of this process to the trace of the run. */
  public void record(String event) {
    shared.trace().record(shared.world().now(), node, event);
  }
}
