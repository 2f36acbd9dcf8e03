package io.pekkoraft.internal.core.transport.relay;

import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeMessage.Relayed;
import io.pekkoraft.internal.core.transport.NodeTransport;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The route that this node's messages take to one other node: either the direct link, or a detour
 * through a third node (the relay). {@link RelayingTransport} keeps a route for each node that the
 * failure detector pings, and the pings and pongs drive these state transitions:
 *
 * <pre>
 *   direct ── unreachable, but a relayed ping is answered ──▶ relayed
 *   relayed ── direct pings are answered again ──▶ draining
 *   draining ── a ping sent behind the relayed requests is answered ──▶ direct
 *   relayed, draining ── unreachable ──▶ direct
 * </pre>
 *
 * Requests must keep their order when the route changes. In the draining state, new requests are
 * therefore queued until a ping (the <em>barrier ping</em>) has followed the earlier requests
 * through the relay and has been answered. The other changes of path happen only when the node is
 * unreachable, and the requests that were in flight when it became unreachable have normally failed
 * by then.
 *
 * <p>In the diagram, "unreachable" means that the node has been unreachable for {@link
 * #PINGS_TO_DECIDE} ping intervals in a row. The route is then called <em>broken</em>. On a direct
 * route, a pong over the direct link restarts this count. This class is thread-safe.
 */
final class NodeRoute {
  /**
   * The number of consecutive ping intervals that decide a change of route. A route normally counts
   * as <em>broken</em> after the node has been unreachable for this many intervals. A direct link
   * counts as working again after it has answered in this many intervals.
   */
  static final int PINGS_TO_DECIDE = 3;

  /**
   * The number of relayed pings after which a warning is logged. The warning is delayed because
   * messages to a node that restarts or resumes from a pause may be relayed briefly.
   */
  private static final int PINGS_TO_WARN = 50;

  private static final Logger LOG = LoggerFactory.getLogger(NodeRoute.class);

  private final NodeTransport transport;
  private final Address node;
  private volatile @Nullable Address relay;

  private int unreachablePings;
  private long relayedPings;
  private boolean hasDirectPong;

  /**
   * The number of consecutive ping intervals in which a pong arrived over the direct link, capped
   * at {@link #PINGS_TO_DECIDE}.
   */
  private int directPongs;

  /**
   * The barrier ping, or null if the route is not draining. A relayed pong for the barrier ping or
   * a later ping shows that no relayed request is still in transit.
   *
   * <p>This holds only if the pings cannot overtake requests. The transport treats a message of
   * size 0 as urgent and lets it overtake others (see {@link NodeTransport#send}). While the route
   * is draining, the pings through the relay are therefore sent with a size of 1.
   */
  private @Nullable Ping barrier;

  /**
   * The requests that were queued while the route was draining, as tasks that send them over the
   * direct link.
   */
  private final Deque<Runnable> held = new ArrayDeque<>();

  // Counts the relayed requests that are being passed to the transport, so that the barrier ping
  // cannot get ahead of them. Requests are sent outside the lock, because a request can fail during
  // the call to the transport, and its callbacks then run on the sending thread.
  private final AtomicInteger requestsBeingSent = new AtomicInteger();
  private final AtomicBoolean isReleasing = new AtomicBoolean();

  NodeRoute(NodeTransport transport, Address node) {
    this.transport = transport;
    this.node = node;
  }

  Address node() {
    return node;
  }

  boolean isDirect() {
    return relay == null;
  }

  /**
   * Returns true if the route is direct, although no pong has arrived over the direct link in the
   * current or the previous ping interval.
   */
  synchronized boolean isDirectButSilent() {
    return isDirect() && !hasDirectPong && directPongs == 0;
  }

  Address nextHop() {
    return Objects.requireNonNullElse(relay, node);
  }

  void send(NodeMessage message, int bytes) {
    if (!isDirect() && message instanceof NodeRequest request) {
      sendInOrder(request, bytes);
    } else {
      sendOver(relay, message, bytes);
    }
  }

  private void sendInOrder(NodeRequest request, int bytes) {
    synchronized (this) {
      if (barrier != null) {
        held.addLast(() -> transport.send(node, request, bytes));
        return;
      }
      requestsBeingSent.incrementAndGet();
    }
    try {
      sendOver(relay, request, bytes);
    } finally {
      requestsBeingSent.decrementAndGet();
    }
  }

  void sendOver(@Nullable Address via, NodeMessage message, int bytes) {
    if (via == null) {
      transport.send(node, message, bytes);
    } else {
      transport.send(via, new Relayed(transport.self(), node.toString(), bytes, message), bytes);
    }
  }

  /**
   * Sends a ping over the direct link. If the route is broken (see {@link #PINGS_TO_DECIDE}), this
   * method gives up the current relay, if any, and also sends the ping through the next candidate
   * for a relay, if there is one. If the route is not broken and has a relay, the ping is also sent
   * through that relay.
   *
   * @param candidates supplies the possible relays, which are the nodes that this node reaches
   *     directly
   */
  void ping(Ping ping, boolean isReachable, Supplier<List<Address>> candidates) {
    var isBroken = countPing(isReachable);
    transport.send(node, ping, 0);
    if (isBroken) {
      becomeDirect();
      probe(ping, candidates.get());
    } else {
      pingOverRelay(ping);
    }
  }

  private synchronized boolean countPing(boolean isReachable) {
    directPongs = hasDirectPong ? Math.min(directPongs + 1, PINGS_TO_DECIDE) : 0;
    // On a direct route, a pong also resets unreachablePings. The failure detector reports a node
    // that has announced its shutdown as unreachable even though the link works, and no relay is
    // needed in that case.
    unreachablePings = isReachable || isDirect() && hasDirectPong ? 0 : unreachablePings + 1;
    hasDirectPong = false;
    return unreachablePings >= PINGS_TO_DECIDE;
  }

  private synchronized void probe(Ping ping, List<Address> candidates) {
    if (!candidates.isEmpty()) {
      sendOver(candidates.get(unreachablePings % candidates.size()), ping, 0);
    }
  }

  private synchronized void pingOverRelay(Ping ping) {
    if (isDirect()) {
      return;
    }
    if (++relayedPings == PINGS_TO_WARN) {
      LOG.warn(
          "Node {} does not answer directly, so messages to it are relayed through node {}. Check"
              + " the network and the firewalls between this node and the node that does not"
              + " answer.",
          node,
          relay);
    }
    if (barrier == null && directPongs == PINGS_TO_DECIDE && requestsBeingSent.get() == 0) {
      barrier = ping;
    }
    sendOver(relay, ping, barrier == null ? 0 : 1);
  }

  /**
   * Records a pong that arrived over the direct link. Returns true if the route is direct. A pong
   * proves that the node is reachable only if it arrives over the path that messages currently
   * take.
   */
  synchronized boolean onDirectPong() {
    hasDirectPong = true;
    if (isDirect()) {
      unreachablePings = 0;
    }
    return isDirect();
  }

  /**
   * Records a pong that arrived through the node {@code via}. If the route is direct and broken
   * (see {@link #PINGS_TO_DECIDE}), that node becomes the relay. If the pong came through the relay
   * and answers the barrier ping or a later ping, the route becomes direct again. Returns true if
   * the pong came through the route's relay, and can therefore prove that the node is reachable.
   */
  boolean onRelayedPong(Address via, Pong pong) {
    var isOnRoute = offerRelay(via);
    if (isOnRoute && hasDrained(pong)) {
      becomeDirect();
    }
    return isOnRoute;
  }

  private synchronized boolean offerRelay(Address via) {
    if (isDirect() && unreachablePings >= PINGS_TO_DECIDE) {
      relay = via;
      unreachablePings = 0;
      relayedPings = 0;
    }
    return via.equals(relay);
  }

  private synchronized boolean hasDrained(Pong pong) {
    return barrier != null && pong.sentAt() - barrier.sentAt() >= 0;
  }

  private void becomeDirect() {
    if (!isDirect() && isReleasing.compareAndSet(false, true)) {
      LOG.info("Node {} no longer relays the messages to node {}.", relay, node);
      try {
        for (var request = releaseNext(); request != null; request = releaseNext()) {
          request.run();
        }
      } finally {
        isReleasing.set(false);
      }
    }
  }

  /**
   * Removes and returns the next request that was queued during draining. If the queue is empty,
   * this method switches the route to the direct link and returns null.
   */
  private synchronized @Nullable Runnable releaseNext() {
    if (held.isEmpty()) {
      barrier = null;
      relay = null;
    }
    return held.pollFirst();
  }
}
