package io.pekkoraft.internal.core.transport.relay;

import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeMessage.Relayed;
import io.pekkoraft.internal.core.transport.NodeTransport;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Address;

/**
 * Adds relaying to a transport. The failure detector's pings drive it: each node that is pinged has
 * a {@link NodeRoute}. Only such nodes relay for this node, or have their messages relayed. A pong
 * returns the way that its ping came, so a link that works in one direction counts as broken at
 * both ends.
 */
public final class RelayingTransport implements NodeTransport {
  private final NodeTransport direct;
  private final Liveness liveness;

  /** The routes by the addresses of their nodes. */
  private final Map<String, NodeRoute> routes = new ConcurrentHashMap<>();

  /** The failure detector. */
  public interface Liveness {
    boolean isReachable(Address node);

    /** Records a ping that this transport answers itself. */
    void recordPing(Address from);

    /** Begins to ping the node with this address, if it is allowed to send requests. */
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
     * The pong invites requests, so it is withheld while this node would lose their replies on a
     * link that it has not given up yet.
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

    /** If the node answers over a relay, a firewall has refused the connection. */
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
