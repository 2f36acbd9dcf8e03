package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;

/** The process of a peer, for applications that run in it. */
public final class PeerProcess {
  private static final Duration LOOKUP_INTERVAL = Duration.ofMillis(50);

  private final SimulatedClient.Shared shared;
  private final Node node;
  private final PeersOnNetwork peers;

  PeerProcess(Node node, SimulatedClient.Shared shared) {
    this.shared = shared;
    this.node = node;
    this.peers = new PeersOnNetwork(node, shared);
    lookForPeers();
  }

  /**
   * Periodically updates which peers this process can reach, so that it notices changes with a
   * delay, as with a failure detector.
   */
  private void lookForPeers() {
    if (node.isAlive()) {
      shared
          .world()
          .as(
              node,
              () -> {
                peers.updateReference(peer()); // The peer may have joined the cluster later.
                shared.peers().forEach(peers::updateReference);
              });
      shared.world().after(LOOKUP_INTERVAL.toNanos(), this::lookForPeers);
    }
  }

  public PeerId peer() {
    return node.peer();
  }

  public String group() {
    return Processes.GROUP;
  }

  public ActorSystem<?> system() {
    return node.system();
  }

  /** The monotonic clock of this process, in nanoseconds. */
  public long nanoTime() {
    return node.nanoTime();
  }

  public boolean isAlive() {
    return node.isAlive();
  }

  /** Runs {@code body} in this process, if it is alive. */
  public void run(Runnable body) {
    if (node.isAlive()) {
      shared.world().as(node, body);
    }
  }

  /**
   * Sends a message to another process. It may be lost or delayed.
   *
   * @param inOrder whether it arrives after all earlier messages that were sent in order
   * @param delivery runs in the other process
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

  public void record(String what) {
    shared.trace().record(shared.world().now(), node, what);
  }
}
