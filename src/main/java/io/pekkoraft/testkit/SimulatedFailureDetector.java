package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Simulates the failure detectors of all peer processes. With a failure detector, a follower can
 * notice that its leader's process has stopped, and start an election before its election timeout
 * expires.
 *
 * <p>Each process pings the others over the simulated network. A ping carries the sender's uid,
 * which increases with each restart. A watched process is reported as down when a ping with a
 * higher uid arrives, or when its machine refuses connections. Missing pings alone do not cause a
 * report.
 */
final class SimulatedFailureDetector {
  private static final long INTERVAL_NANOS = 50_000_000;
  private static final long TIMEOUT_NANOS = 4 * INTERVAL_NANOS;

  private final World world;
  private final Network network;
  private final Map<PeerId, NodeDetector> detectors = new TreeMap<>();
  private boolean isStarted;

  SimulatedFailureDetector(World world, Network network) {
    this.world = world;
    this.network = network;
  }

  PeerFailureDetector of(Node node) {
    var detector = new NodeDetector(node);
    detectors.put(node.peer(), detector);
    if (isStarted) {
      sendPings(detector);
    }
    return detector;
  }

  /**
   * Starts sending pings. Until this method is called, no detector has heard from another node, so
   * no failure is reported.
   */
  void start() {
    if (!isStarted) {
      isStarted = true;
      detectors.values().forEach(this::sendPings);
    }
  }

  private void sendPings(NodeDetector detector) {
    if (!detector.node.isAlive()) {
      return;
    }
    if (!detector.node.isPaused()) {
      var from = detector.node.peer();
      for (var to : List.copyOf(detectors.keySet())) {
        if (!to.equals(from)) {
          network.carryPing(from, to, () -> detectors.get(to).receive(from, detector.node.uid()));
        }
      }
      detector.notifyWatcher();
    }
    world.after(INTERVAL_NANOS, () -> sendPings(detector));
  }

  private record Ping(long uid, long receivedAt) {}

  /** The failure detector of one node. */
  private final class NodeDetector implements PeerFailureDetector {
    private final Node node;
    private final Map<PeerId, Ping> lastPings = new TreeMap<>();
    private final Map<PeerId, Long> watchedUids = new TreeMap<>();
    private ActorRef<? super PeerDown> watcher;

    private NodeDetector(Node node) {
      this.node = node;
    }

    private void receive(PeerId other, long uid) {
      var before = lastPings.get(other);
      if (node.isAlive() && !node.isPaused() && (before == null || before.uid() <= uid)) {
        lastPings.put(other, new Ping(uid, world.now()));
        notifyWatcher();
      }
    }

    private void notifyWatcher() {
      for (var peer : List.copyOf(watchedUids.keySet())) {
        var uid = watchedUids.get(peer);
        if (hasEnded(peer, uid)) {
          lastPings.computeIfPresent(peer, (key, last) -> last.uid() == uid ? null : last);
          watchedUids.remove(peer);
          world.runAs(node, () -> watcher.tell(new PeerDown(peer, uid)));
        }
      }
    }

    private boolean hasEnded(PeerId peer, long uid) {
      var last = lastPings.get(peer);
      var other = detectors.get(peer).node;
      // For half of the crashed processes, simulate that their host keeps running and refuses
      // connections, which proves that the process has exited. For the other half, the host is
      // silent, so the crash is detected only by a ping from the restarted process.
      var refusesConnections =
          !other.isAlive()
              && (other.uid() + peer.hashCode()) % 2 == 0
              && network.isConnected(node.peer(), peer);
      return last != null && last.uid() > uid || other.uid() == uid && refusesConnections;
    }

    @Override
    public OptionalLong uid(PeerId peer) {
      var last = lastPings.get(peer);
      return last == null || world.now() - last.receivedAt() > TIMEOUT_NANOS
          ? OptionalLong.empty()
          : OptionalLong.of(last.uid());
    }

    @Override
    public void watch(PeerId peer, long uid, ActorRef<? super PeerDown> self) {
      watchedUids.put(peer, uid);
      watcher = self;
      notifyWatcher();
    }

    @Override
    public void unwatchAll() {
      watchedUids.clear();
    }
  }
}
