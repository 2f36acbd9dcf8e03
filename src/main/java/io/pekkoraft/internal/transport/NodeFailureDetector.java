package io.pekkoraft.internal.transport;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.election.MailboxClock;
import io.pekkoraft.internal.transport.NodeMessage.NodeLeaving;
import io.pekkoraft.internal.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.transport.NodeMessage.Ping;
import io.pekkoraft.internal.transport.NodeMessage.Pong;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.Address;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Pings the other nodes and reports which of them answer. */
final class NodeFailureDetector {
  private static final Logger LOG = LoggerFactory.getLogger(NodeFailureDetector.class);

  /** The maximum number of peer announcements that are sent to a node along with each ping. */
  private static final int ANNOUNCEMENTS_PER_PING = 20;

  private final NodeTransport nodeTransport;
  private final PeerAddresses peerAddresses;
  private final NodeLiveness liveness;
  private final Duration interval;

  /**
   * Stops while this node is paused or short of processor time, so that the other nodes do not
   * count as unreachable because of that.
   */
  private final MailboxClock clock;

  private final List<Consumer<NodeEvent>> listeners = new CopyOnWriteArrayList<>();

  /**
   * The announcements of this node's peers, in the order in which they are sent. They are repeated
   * in rotation, because a node that has restarted no longer knows the peers.
   */
  private final Deque<PeerAnnouncement> announcements = new ArrayDeque<>();

  /** Whether the last refresh of the peers' addresses succeeded. */
  private volatile boolean isUpToDate = true;

  /**
   * @param nanoTime a monotonic clock, in nanoseconds
   */
  NodeFailureDetector(
      NodeTransport nodeTransport,
      PeerAddresses peerAddresses,
      NodeSettings settings,
      LongSupplier nanoTime) {
    this.interval = settings.pingInterval();
    this.clock = new MailboxClock(nanoTime, interval.dividedBy(4));
    this.nodeTransport = nodeTransport;
    this.peerAddresses = peerAddresses;
    this.liveness =
        new NodeLiveness(
            settings.unreachableAfter().toNanos(), settings.maxUnreachableAfter().toNanos());
  }

  void subscribe(Consumer<NodeEvent> listener) {
    listeners.add(listener);
  }

  /** Announces a peer of this node to nodes whose {@code PeerLocator} may not list it. */
  synchronized void announce(String group, PeerId peer) {
    stopAnnouncing(group, peer);
    announcements.addFirst(new PeerAnnouncement(nodeTransport.self(), group, peer));
  }

  synchronized void stopAnnouncing(String group, PeerId peer) {
    announcements.remove(new PeerAnnouncement(nodeTransport.self(), group, peer));
  }

  synchronized List<PeerAnnouncement> nextAnnouncements() {
    var next = announcements.stream().limit(ANNOUNCEMENTS_PER_PING).toList();
    next.forEach(announcement -> announcements.add(announcements.remove()));
    return next;
  }

  /**
   * Called once per interval. It must not throw, because a periodic task ends with its first
   * exception.
   */
  void tick() {
    try {
      peerAddresses.refresh();
      isUpToDate = true;
    } catch (RuntimeException e) { // From a PeerLocator.
      if (isUpToDate) {
        LOG.warn(
            "A PeerLocator failed, so this node does not learn the addresses of new nodes. It calls"
                + " the locator again every {} ms",
            interval.toMillis(),
            e);
      }
      isUpToDate = false;
    }
    var now = advanceClock();
    pingAll(now);
    tell(findUnreachable(now));
  }

  private synchronized long advanceClock() {
    clock.expect(interval);
    return clock.now();
  }

  private void pingAll(long now) {
    var next = nextAnnouncements();
    for (var node : peerAddresses.nodes()) {
      if (!node.toString().equals(nodeTransport.self())) {
        next.forEach(announcement -> nodeTransport.send(node, announcement, 0));
        nodeTransport.send(node, new Ping(nodeTransport.self(), nodeTransport.uid(), now), 0);
      }
    }
  }

  private synchronized List<NodeEvent> findUnreachable(long now) {
    return liveness.tick(now);
  }

  void pinged(Address from, Ping ping) {
    recordPing(from);
    nodeTransport.send(from, new Pong(nodeTransport.self(), nodeTransport.uid(), ping.sentAt()), 0);
  }

  private synchronized void recordPing(Address from) {
    liveness.pinged(from, clock.now());
  }

  /**
   * Whether the node has sent a ping recently. If so, it is running and may still be waiting for
   * replies to its requests.
   */
  synchronized boolean hasPinged(Address node) {
    return liveness.hasPinged(node);
  }

  void answered(Address from, Pong pong) {
    tell(record(from, pong));
  }

  private synchronized List<NodeEvent> record(Address from, Pong pong) {
    return liveness.answered(from, pong, clock.now());
  }

  void ended(Address node) {
    tell(recordEnd(node));
  }

  private synchronized List<NodeEvent> recordEnd(Address node) {
    return liveness.ended(node);
  }

  /** Whether the process that had this uid has certainly ended. */
  synchronized boolean hasEnded(Address node, long uid) {
    return liveness.hasEnded(node, uid);
  }

  void leaving(Address from, NodeLeaving nodeLeaving) {
    tell(record(from, nodeLeaving));
  }

  private synchronized List<NodeEvent> record(Address from, NodeLeaving nodeLeaving) {
    return liveness.leaving(from, nodeLeaving.uid());
  }

  /** Tells the other nodes that this node is shutting down. */
  void announceLeaving() {
    for (var node : peerAddresses.nodes()) {
      if (!node.toString().equals(nodeTransport.self())) {
        nodeTransport.send(node, new NodeLeaving(nodeTransport.self(), nodeTransport.uid()), 0);
      }
    }
  }

  synchronized Optional<Long> uidOf(Address node) {
    return liveness.uidOf(node, clock.now());
  }

  private void tell(List<NodeEvent> events) {
    events.forEach(event -> listeners.forEach(listener -> tell(listener, event)));
  }

  /** Calls a listener and logs its exception, so that the other listeners are still called. */
  private static void tell(Consumer<NodeEvent> listener, NodeEvent event) {
    try {
      listener.accept(event);
    } catch (RuntimeException e) {
      LOG.warn(
          "The failure detector's listener {} threw an exception on {}. If that node is"
              + " unreachable, requests to it may wait until they time out, and quiescent groups"
              + " may not detect its failure. Report this as a bug, with the stack trace.",
          listener.getClass().getName(),
          event,
          e);
    }
  }
}
