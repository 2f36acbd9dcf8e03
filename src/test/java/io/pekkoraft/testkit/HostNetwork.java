package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.transport.NodeMessage;
import io.pekkoraft.internal.transport.NodeTransport;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.pekko.actor.Address;

/**
 * The connections between simulated hosts. Like TCP, a link keeps the order of its messages. A cut
 * link drops them silently, in one direction.
 */
final class HostNetwork {
  private static final long MIN_DELAY_NANOS = 100_000;
  private static final long MAX_DELAY_NANOS = 3_000_000;

  private final World world;
  private final SplittableRandom random;
  private final Map<Address, Endpoint> endpoints = new HashMap<>();
  private final Set<Link> cut = new HashSet<>();
  private final Map<Link, Long> lastArrivals = new HashMap<>();

  private record Link(PeerId from, PeerId to) {}

  HostNetwork(World world) {
    this.world = world;
    this.random = world.random();
  }

  void cutOneWay(Host from, Host to) {
    cut.add(new Link(from.name(), to.name()));
  }

  void cut(Host one, Host other) {
    cutOneWay(one, other);
    cutOneWay(other, one);
  }

  void heal() {
    cut.clear();
  }

  /** Whether both processes run, and messages pass in both directions. */
  boolean connects(Node one, Node other) {
    return runs(one)
        && runs(other)
        && (one == other || isIntact(one, other) && isIntact(other, one));
  }

  private static boolean runs(Node node) {
    return node.isAlive() && !node.isPaused();
  }

  private boolean isIntact(Node from, Node to) {
    return cut.isEmpty() || !cut.contains(new Link(from.peer(), to.peer()));
  }

  NodeTransport bind(Node node, Address address) {
    var endpoint = new Endpoint(node, address);
    endpoints.put(address, endpoint);
    return endpoint;
  }

  /** Makes an address silent. Otherwise it refuses connections after its process has ended. */
  void powerOff(Address address) {
    endpoints.remove(address);
  }

  private final class Endpoint implements NodeTransport {
    private final Node node;
    private final Address address;
    private final long uid = random.nextLong();
    private final Deque<NodeMessage> inbox = new ArrayDeque<>();
    private NodeTransport.Listener listener;

    private Endpoint(Node node, Address address) {
      this.node = node;
      this.address = address;
    }

    @Override
    public void send(Address to, NodeMessage message, int bytes) {
      var receiver = endpoints.get(to);
      if (receiver == null || !isIntact(node, receiver.node)) {
        return;
      }
      var arrival =
          lastArrivals.merge(
              new Link(node.peer(), receiver.node.peer()),
              world.now() + random.nextLong(MIN_DELAY_NANOS, MAX_DELAY_NANOS),
              Math::max);
      world.after(arrival - world.now(), () -> arrive(receiver, message));
    }

    private void arrive(Endpoint receiver, NodeMessage message) {
      if (receiver.node.isAlive()) {
        receiver.inbox.add(message);
        receiver.node.execute(() -> receiver.listener.received(receiver.inbox.remove()));
      } else if (endpoints.get(receiver.address) == receiver && isIntact(receiver.node, node)) {
        node.execute(() -> listener.processEnded(receiver.address));
      }
    }

    @Override
    public void start(NodeTransport.Listener receiver) {
      listener = receiver;
    }

    @Override
    public String self() {
      return address.toString();
    }

    @Override
    public long uid() {
      return uid;
    }

    @Override
    public int maxFrameBytes() {
      return 1 << 24;
    }

    @Override
    public boolean isReady(Address to) {
      return true;
    }

    @Override
    public void reconnect(Address to) {}
  }
}
