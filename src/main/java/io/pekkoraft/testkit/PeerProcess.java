package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.SystemMaterializer;

/**
 * The simulated process of a peer, as seen by application code that runs in the same process.
 * {@link Cluster#runInEachProcess} passes a new instance to the application each time a process
 * starts. A test can use the instance to run code next to each peer, and to expose that code to the
 * same crashes and network faults as the peer.
 *
 * <p>Only the test's thread may use this class.
 */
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
    // Look up the process's own peer as soon as that peer has started, without waiting for the next
    // periodic lookup.
    shared.world().after(0, () -> run(() -> peers.updateReference(peer())));
  }

  /**
   * Periodically updates this process's references to the peers that are running. The process
   * therefore notices the start or crash of a peer only after a delay, as it would with a failure
   * detector.
   */
  private void updateReachablePeers() {
    if (node.isAlive()) {
      // Take the peer ids from the network, because shared.peers() contains only the initial peers,
      // and not those that a test has added since.
      shared.world().runAs(node, () -> shared.network().others().forEach(peers::updateReference));
      shared.world().after(LOOKUP_INTERVAL.toNanos(), this::updateReachablePeers);
    }
  }

  /** Returns the id of the peer that runs in this process. */
  public PeerId peer() {
    return node.peer();
  }

  /** Returns the name of the group to which the peer in this process belongs. */
  public String group() {
    return PeerProcesses.GROUP;
  }

  /**
   * Returns the actor system of this process. Use the actor system only in code that runs in this
   * process, such as the body passed to {@link #run}.
   */
  public ActorSystem<?> system() {
    return node.system();
  }

  /**
   * Initializes Pekko Streams in this process, so that the process can run streams. Call this
   * method when the application starts, because the first use of streams blocks, and a simulated
   * actor must not block.
   */
  public void startStreams() {
    shared.world().boot(node, () -> SystemMaterializer.get(node.system()));
  }

  /** Returns the time of this process's monotonic clock, in nanoseconds. */
  public long nanoTime() {
    return node.nanoTime();
  }

  /**
   * Returns true until the process crashes. A restart of the peer creates a new {@code
   * PeerProcess}.
   */
  public boolean isAlive() {
    return node.isAlive();
  }

  /**
   * Runs {@code body} immediately as code of this process. Does nothing if the process has crashed.
   */
  public void run(Runnable body) {
    if (node.isAlive()) {
      shared.world().runAs(node, body);
    }
  }

  /**
   * Sends a message to another process over the simulated network, where it may be lost or delayed.
   * A message from a process to itself is delivered immediately.
   *
   * @param inOrder true if the message must not overtake earlier messages that this process has
   *     sent to that process with {@code inOrder}
   * @param delivery the action that runs in the receiving process when the message arrives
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

  /**
   * Adds an event of this process to the trace of the run. The last events of the trace are
   * normally shown when the run fails.
   */
  public void record(String event) {
    shared.trace().record(shared.world().now(), node, event);
  }
}
