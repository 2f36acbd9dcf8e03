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
 * The way of this node's messages to another node. Thread-safe.
 *
 * <pre>
 *   direct ── unreachable, but a relayed ping is answered ──▶ relayed
 *   relayed ── direct pings are answered again ──▶ draining
 *   draining ── a ping that has followed the relayed requests is answered ──▶ direct
 *   relayed, draining ── unreachable ──▶ direct
 * </pre>
 *
 * <p>Requests keep their order. New ones are held back while the route drains, and before any other
 * change the failure detector has ended those in flight.
 */
final class NodeRoute {
  /** The number of pings after which a link counts as broken, or as working again. */
  static final int PINGS_TO_DECIDE = 3;

  /** A node that restarts or resumes may be relayed briefly, which deserves no warning. */
  private static final int PINGS_TO_WARN = 50;

  private static final Logger LOG = LoggerFactory.getLogger(NodeRoute.class);

  private final NodeTransport transport;
  private final Address node;
  private volatile @Nullable Address relay;

  private int unreachablePings;
  private long relayedPings;
  private boolean hasDirectPong;

  /** The number of consecutive ping intervals with a direct pong. */
  private int directPongs;

  /** The first ping that has followed the relayed requests; null unless the route drains. */
  private @Nullable Ping barrier;

  /** Sends the requests that were held back. Their number is limited like that of all requests. */
  private final Deque<Runnable> held = new ArrayDeque<>();

  // Requests are sent outside the lock, because one that fails at once runs its callbacks.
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

  /** Whether messages take the direct link, although the last ping on it has no pong. */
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
   * Sends a ping directly, and also over the relay or over the next candidate.
   *
   * @param candidates the nodes that this node reaches directly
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
    // A node that is shutting down is unreachable although it answers.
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
          "Node {} does not answer directly, so node {} relays the messages to it. Check the"
              + " network and the firewalls between this node and that one.",
          node,
          relay);
    }
    if (barrier == null && directPongs == PINGS_TO_DECIDE && requestsBeingSent.get() == 0) {
      barrier = ping;
    }
    sendOver(relay, ping, barrier == null ? 0 : 1);
  }

  /**
   * Returns whether the pong has come the way that messages take, so that it proves reachability.
   */
  synchronized boolean onDirectPong() {
    hasDirectPong = true;
    if (isDirect()) {
      unreachablePings = 0;
    }
    return isDirect();
  }

  /** Returns the same as {@link #onDirectPong}. */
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

  /** The next request that was held back. If there is none, the route becomes direct. */
  private synchronized @Nullable Runnable releaseNext() {
    if (held.isEmpty()) {
      barrier = null;
      relay = null;
    }
    return held.pollFirst();
  }
}
