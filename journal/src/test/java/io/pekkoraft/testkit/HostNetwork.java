package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeTransport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;

/**
 * The network between simulated hosts. Like a TCP connection, a link normally delivers its messages
 * in order, and a link that is cut silently drops the messages in one direction. Each method that
 * starts a lasting fault returns a {@code Runnable} that removes the fault.
 */
final class HostNetwork {
  private static final long MIN_DELAY_NANOS = 100_000;
  private static final long MAX_DELAY_NANOS = 3_000_000;
  private static final long MAX_LATENESS_NANOS = 2_000_000_000;

  private final World world;
  private final SplittableRandom random;
  private final Map<Address, Endpoint> endpoints = new HashMap<>();
  private final Set<Cut> cuts = Collections.newSetFromMap(new IdentityHashMap<>());
  private final List<Disturbance> disturbances = new ArrayList<>();
  private final Map<Link, Long> lastArrivals = new HashMap<>();
  private boolean flipsBulkReply;
  private Consumer<NodeMessage> observer = message -> {};

  private record Link(PeerId from, PeerId to) {}

  private record Cut(List<PeerId> from, List<PeerId> to) {}

  private record Disturbance(PeerId host, long maxDelayNanos, double errorRate) {}

  HostNetwork(World world) {
    this.world = world;
    this.random = world.random();
  }

  Runnable cutOneWay(List<Host> from, List<Host> to) {
    var cut = new Cut(from.stream().map(Host::name).toList(), to.stream().map(Host::name).toList());
    cuts.add(cut);
    return () -> cuts.remove(cut);
  }

  Runnable cut(List<Host> one, List<Host> other) {
    var directions = List.of(cutOneWay(one, other), cutOneWay(other, one));
    return () -> directions.forEach(Runnable::run);
  }

  Runnable cut(Host one, Host other) {
    return cut(List.of(one), List.of(other));
  }

  /**
   * Delays the messages from and to a host.
   *
   * @param errorRate the share of messages that are lost. As many messages between peers arrive
   *     late, out of their order
   */
  Runnable disturb(Host host, Duration maxDelay, double errorRate) {
    var disturbance = new Disturbance(host.name(), maxDelay.toNanos(), errorRate);
    disturbances.add(disturbance);
    return () -> disturbances.remove(disturbance);
  }

  /** Flips a bit in the next piece of a file, as a faulty memory might. */
  void flipNextBulkReply() {
    flipsBulkReply = true;
  }

  /** Passes each further message that a host sends to the observer, even if it is then lost. */
  void observe(Consumer<NodeMessage> observer) {
    this.observer = observer;
  }

  void heal() {
    cuts.clear();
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
    if (!cuts.isEmpty()) {
      for (var cut : cuts) {
        if (cut.from().contains(from.peer()) && cut.to().contains(to.peer())) {
          return false;
        }
      }
    }
    return true;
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
      observer.accept(message);
      var receiver = endpoints.get(to);
      if (receiver == null || !isIntact(node, receiver.node)) {
        return;
      }
      if (flipsBulkReply && message instanceof NodeMessage.Reply reply && reply.isBulk()) {
        reply.content()[reply.content().length - 1] ^= 1;
        flipsBulkReply = false;
      }
      var delay = random.nextLong(MIN_DELAY_NANOS, MAX_DELAY_NANOS);
      for (var it : disturbances) {
        if (it.host().equals(node.peer()) || it.host().equals(receiver.node.peer())) {
          delay += random.nextLong(it.maxDelayNanos());
          if (message instanceof NodeMessage.PeerDelivery && random.nextDouble() < it.errorRate()) {
            world.after(random.nextLong(MAX_LATENESS_NANOS), () -> arrive(receiver, message));
          }
          if (random.nextDouble() < it.errorRate()) {
            return;
          }
        }
      }
      var arrival =
          lastArrivals.merge(
              new Link(node.peer(), receiver.node.peer()), world.now() + delay, Math::max);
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
    public void reconnect(Address to) {}
  }
}
