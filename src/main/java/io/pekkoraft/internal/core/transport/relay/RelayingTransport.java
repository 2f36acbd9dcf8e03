package io.pekkoraft.internal.core.transport.relay;

import io.pekkoraft.internal.core.transport.NodeFormats;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeMessage.Relayed;
import io.pekkoraft.internal.core.transport.NodeTransport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Address;

/**
 * A transport that wraps another transport and routes messages around broken links. For example, if
 * node A cannot reach node B but both can reach node C, then C can relay the messages between A and
 * B. The Raft groups on A and B can then continue to work despite the broken link.
 *
 * <p>The failure detector's pings drive the routing. Each node that this node pings has a {@link
 * NodeRoute}, which selects the direct link or a relay. Only nodes with a route are used as relays,
 * and this node relays messages only between such nodes.
 *
 * <p>A pong returns over the path on which its ping arrived. A link that works in only one
 * direction therefore counts as broken on both nodes.
 */
public final class RelayingTransport implements NodeTransport {
  private final NodeTransport direct;
  private final Liveness liveness;

  /** The route to each pinged node, keyed by the node's address string. */
  private final Map<String, NodeRoute> routes = new ConcurrentHashMap<>();

  /** The operations that this transport needs from the node, mainly from its failure detector. */
  public interface Liveness {
    boolean isReachable(Address node);

    /**
     * Records a relayed ping, which this transport answers itself instead of passing it to the
     * failure detector.
     */
    void recordPing(Address from);

    /**
     * Starts pinging the node with the given address, if that node is an allowed client (a node
     * that may send requests even if it runs no Raft peers).
     */
    void admitClient(String address);
  }

  public RelayingTransport(NodeTransport direct, Liveness liveness) {
    this.direct = direct;
    this.liveness = liveness;
  }

  @Override
  public void start(Listener listener) {
    direct.start(new Receiver(listener));
  }

  @Override
  public void send(Address node, NodeMessage message, int bytes) {
    var route = routes.get(node.toString());
    if (message instanceof Ping ping) {
      routes
          .computeIfAbsent(node.toString(), key -> new NodeRoute(direct, node))
          .ping(ping, liveness.isReachable(node), this::directlyReachable);
    } else if (route == null || message instanceof Pong) {
      direct.send(node, message, bytes);
    } else {
      route.send(message, bytes);
    }
  }

  private List<Address> directlyReachable() {
    return routes.values().stream()
        .filter(NodeRoute::isDirect)
        .map(NodeRoute::node)
        .filter(liveness::isReachable)
        .sorted(Address.addressOrdering())
        .toList();
  }

  private Address nextHop(Address node) {
    var route = routes.get(node.toString());
    return route == null ? node : route.nextHop();
  }

  @Override
  public boolean isConnected(Address node) {
    return direct.isConnected(nextHop(node));
  }

  @Override
  public void advertise(int activeFormat) {
    direct.advertise(activeFormat);
  }

  /** A node that is reached through a relay may have been rolled back since its last report. */
  @Override
  public Optional<NodeFormats> formatsOf(Address node) {
    return nextHop(node).equals(node) ? direct.formatsOf(node) : Optional.empty();
  }

  @Override
  public void reconnect(Address node) {
    direct.reconnect(node);
  }

  @Override
  public void disconnect() {
    direct.disconnect();
  }

  @Override
  public String self() {
    return direct.self();
  }

  @Override
  public long uid() {
    return direct.uid();
  }

  @Override
  public int maxFrameBytes() {
    return direct.maxFrameBytes();
  }

  private final class Receiver implements Listener {
    private final Listener listener;

    private Receiver(Listener listener) {
      this.listener = listener;
    }

    @Override
    public void received(NodeMessage message) {
      if (message instanceof Relayed relayed) {
        onRelayed(relayed);
      } else if (!(message instanceof Pong pong) || isOnRoute(pong)) {
        listener.received(message);
      }
    }

    private boolean isOnRoute(Pong pong) {
      var route = routes.get(pong.from());
      return route == null || route.onDirectPong();
    }

    private void onRelayed(Relayed relayed) {
      var message = relayed.message();
      var lastHop = routes.get(relayed.from());
      var origin = routes.get(message.from());
      if (lastHop == null) {
        return;
      }
      if (origin == null) {
        liveness.admitClient(message.from());
        return;
      }
      if (!relayed.to().equals(self())) {
        var target = routes.get(relayed.to());
        if (lastHop == origin && target != null) {
          target.sendOver(target.node(), message, relayed.bytes());
        }
      } else if (message instanceof Ping ping) {
        answer(ping, origin, lastHop.node());
      } else if (!(message instanceof Pong pong) || origin.onRelayedPong(lastHop.node(), pong)) {
        listener.received(message);
      }
    }

    /**
     * Answers a relayed ping through the same relay.
     *
     * <p>No pong is sent while this node's direct link to the sender seems broken but is still in
     * use. In that state, the route to the sender is direct and has had no recent pong, but the
     * failure detector still reports the sender as reachable. An answer could make the sender send
     * its requests through the relay, while this node would still send its replies over the direct
     * link, where they could be lost.
     */
    private void answer(Ping ping, NodeRoute origin, Address relay) {
      liveness.recordPing(origin.node());
      if (!origin.isDirectButSilent() || !liveness.isReachable(origin.node())) {
        origin.sendOver(relay, new Pong(self(), uid(), ping.sentAt()), 0);
      }
    }

    @Override
    public void notSent(Address to, NodeMessage message) {
      if (!(message instanceof Relayed relayed)) {
        listener.notSent(to, message);
      } else if (relayed.message().from().equals(self())) {
        listener.notSent(routes.get(relayed.to()).node(), relayed.message());
      }
    }

    /**
     * Reports that a node's process has exited, unless messages to that node are being relayed. The
     * wrapped transport infers the exit from refused and closed connections. A firewall that blocks
     * the direct link can have the same effect, although the node is still running.
     */
    @Override
    public void processEnded(Address node) {
      if (nextHop(node).equals(node)) {
        listener.processEnded(node);
      }
    }

    @Override
    public void malformed(String from, Throwable cause) {
      listener.malformed(from, cause);
    }
  }
}
