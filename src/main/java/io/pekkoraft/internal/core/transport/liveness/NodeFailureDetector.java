package io.pekkoraft.internal.core.transport.liveness;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.rules.election.MailboxClock;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeLeaving;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeSettings;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.PeerAddresses;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pings the other nodes, and notifies its listeners when a node becomes reachable or unreachable.
 * For example, {@code RaftNode} then fails the requests in flight to an unreachable node.
 *
 * <p>This class sends the pings and handles locking and time; the rules are in {@link
 * NodeLiveness}. A node answers a ping with a pong. Each pong carries the answering node's uid,
 * which changes when that node restarts.
 *
 * <p>Along with the pings, the detector can {@linkplain #announce announce} peers (Raft group
 * members) that run on this node, so that other nodes can learn the address of these peers.
 * Thread-safe.
 */
public final class NodeFailureDetector {
  private static final Logger LOG = LoggerFactory.getLogger(NodeFailureDetector.class);

  /** The maximum number of peer announcements that are sent to a node along with each ping. */
  private static final int ANNOUNCEMENTS_PER_PING = 20;

  /**
   * The period after the first ping in which {@link #hasJustStarted} returns true. It gives this
   * node time to connect to the other nodes and to receive their first messages.
   */
  private static final Duration START_PERIOD = Duration.ofSeconds(5);

  private final NodeTransport nodeTransport;
  private final PeerAddresses peerAddresses;
  private final NodeLiveness liveness;
  private final Duration pingInterval;

  /**
   * A clock that stops while this node is paused or short of CPU time, so that a local pause does
   * not make the other nodes count as unreachable.
   */
  private final MailboxClock clock;

  private final List<Consumer<NodeEvent>> listeners = new CopyOnWriteArrayList<>();

  /**
   * The announcements of this node's peers, in the order in which they will be sent. The
   * announcements are repeated in rotation, because a node that restarts loses the announcements
   * that it has received.
   */
  private final Deque<PeerAnnouncement> announcements = new ArrayDeque<>();

  /**
   * True if the last refresh of the peers' addresses succeeded. This flag ensures that only the
   * first of several consecutive failures is logged.
   */
  private volatile boolean lastRefreshSucceeded = true;

  /**
   * The beginning of the {@link #START_PERIOD}, according to {@link #clock}. Initially this is the
   * time at which the detector was created. It is reset when the first ping is sent.
   */
  private volatile long startedAt;

  private volatile boolean hasPingedAny;

  /**
   * Creates a failure detector. The caller must call {@link #tick} once per ping interval.
   *
   * @param nanoTime a monotonic clock, in nanoseconds
   */
  public NodeFailureDetector(
      NodeTransport nodeTransport,
      PeerAddresses peerAddresses,
      NodeSettings settings,
      LongSupplier nanoTime) {
    this.pingInterval = settings.pingInterval();
    this.clock = new MailboxClock(nanoTime, pingInterval.dividedBy(4));
    this.startedAt = clock.now();
    this.nodeTransport = nodeTransport;
    this.peerAddresses = peerAddresses;
    this.liveness = new NodeLiveness(settings);
  }

  public void subscribe(Consumer<NodeEvent> listener) {
    listeners.add(listener);
  }

  /**
   * Starts announcing to the other nodes that a peer runs on this node. Those nodes may need the
   * announcement because their {@code PeerLocator}, which maps peers to nodes, might not list the
   * peer.
   */
  public synchronized void announce(String group, PeerId peer) {
    stopAnnouncing(group, peer);
    announcements.addFirst(new PeerAnnouncement(nodeTransport.self(), group, peer));
  }

  public synchronized void stopAnnouncing(String group, PeerId peer) {
    announcements.remove(new PeerAnnouncement(nodeTransport.self(), group, peer));
  }

  /** Returns the announcements for the next ping, and moves them to the end of the rotation. */
  synchronized List<PeerAnnouncement> nextAnnouncements() {
    var next = announcements.stream().limit(ANNOUNCEMENTS_PER_PING).toList();
    next.forEach(announcement -> announcements.add(announcements.remove()));
    return next;
  }

  /**
   * Refreshes the peers' addresses, pings all other nodes, and reports the nodes that have become
   * unreachable. This method is called once per ping interval. It must not throw, because the
   * scheduler cancels a periodic task after its first exception.
   */
  public void tick() {
    try {
      peerAddresses.refresh();
      lastRefreshSucceeded = true;
    } catch (RuntimeException e) { // Thrown by a PeerLocator.
      if (lastRefreshSucceeded) {
        LOG.warn(
            "A PeerLocator threw an exception, so node {} does not learn the addresses of new"
                + " nodes. The locator is called again every {} ms, and further failures in a row"
                + " are not logged. Correct the cause that the stack trace shows",
            nodeTransport.self(),
            pingInterval.toMillis(),
            e);
      }
      lastRefreshSucceeded = false;
    }
    var now = advanceClock();
    pingAll(now);
    update(() -> liveness.tick(now));
  }

  private synchronized long advanceClock() {
    clock.timerSet(pingInterval);
    return clock.now();
  }

  private void pingAll(long now) {
    var next = nextAnnouncements();
    for (var node : otherNodes()) {
      if (!hasPingedAny) {
        hasPingedAny = true;
        startedAt = now;
      }
      next.forEach(announcement -> nodeTransport.send(node, announcement, 0));
      nodeTransport.send(node, new Ping(nodeTransport.self(), nodeTransport.uid(), now), 0);
    }
  }

  private List<Address> otherNodes() {
    return peerAddresses.nodes().stream()
        .filter(node -> !node.toString().equals(nodeTransport.self()))
        .toList();
  }

  public void onPing(Address from, Ping ping) {
    recordPing(from);
    nodeTransport.send(from, new Pong(nodeTransport.self(), nodeTransport.uid(), ping.sentAt()), 0);
  }

  public synchronized void recordPing(Address from) {
    liveness.onPing(from, clock.now());
  }

  /**
   * Returns true if the given node has recently sent a ping to this node. Such a node may still be
   * waiting for replies to its requests.
   */
  public synchronized boolean hasPinged(Address node) {
    return liveness.hasPinged(node);
  }

  public void onPong(Address from, Pong pong) {
    update(() -> liveness.onPong(from, pong, clock.now()));
  }

  public void onProcessEnded(Address node) {
    update(() -> liveness.onProcessEnded(node));
  }

  /**
   * Returns true if the node's process with the given uid is known to have exited. A node that has
   * merely stopped answering does not count as exited.
   */
  public synchronized boolean hasEnded(Address node, long uid) {
    return liveness.hasEnded(node, uid);
  }

  public void onLeaving(Address from, NodeLeaving nodeLeaving) {
    update(() -> liveness.onLeaving(from, nodeLeaving.uid()));
  }

  /** Notifies the other nodes that this node is shutting down. */
  public void announceLeaving() {
    for (var node : otherNodes()) {
      nodeTransport.send(node, new NodeLeaving(nodeTransport.self(), nodeTransport.uid()), 0);
    }
  }

  public synchronized boolean hasJustStarted() {
    return clock.now() - startedAt < START_PERIOD.toNanos();
  }

  public synchronized Optional<Long> uidOf(Address node) {
    return liveness.uidOf(node, clock.now());
  }

  /**
   * Applies a change to the liveness state under the lock, and then passes the resulting events to
   * the listeners. The listeners are called outside the lock, because they acquire locks of their
   * own.
   */
  private void update(Supplier<List<NodeEvent>> change) {
    List<NodeEvent> events;
    synchronized (this) {
      events = change.get();
    }
    events.forEach(event -> listeners.forEach(listener -> notifyListener(listener, event)));
  }

  /**
   * Calls a listener. If the listener throws, the exception is only logged, so that the other
   * listeners are still called.
   */
  private static void notifyListener(Consumer<NodeEvent> listener, NodeEvent event) {
    try {
      listener.accept(event);
    } catch (RuntimeException e) {
      LOG.warn(
          "The failure detector's listener {} threw an exception while handling the event {}. If"
              + " the node in this event is unreachable, requests to it may wait until they time"
              + " out, and elections may start later. Report this as a bug, with the stack trace.",
          listener.getClass().getName(),
          event,
          e);
    }
  }
}
