package io.pekkoraft.internal.core.transport.node;

import static io.pekkoraft.Futures.awaitUntil;

import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeTransport;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.setup.ActorSystemSetup;

/**
 * Wraps the TCP transports of the nodes in a test. The wrapper counts the messages that the nodes
 * send, and lets the test observe messages, drop them, or send messages of its own. To install the
 * wrapper, create each actor system with {@link #setup}.
 */
public final class NodeTraffic {
  private final Map<String, NodeTransport> transports = new ConcurrentHashMap<>();
  private final Map<String, NodeTransport.Listener> listeners = new ConcurrentHashMap<>();
  private final Map<Class<?>, Long> sent = new ConcurrentHashMap<>();

  private final Set<List<String>> cuts = ConcurrentHashMap.newKeySet();
  private volatile Consumer<NodeMessage> observer = message -> {};
  private volatile boolean isOpenToAnyone;

  /** Passes each further message that a node sends to {@code observer}, on any thread. */
  public void observe(Consumer<NodeMessage> observer) {
    this.observer = observer;
  }

  /** Drops all further messages between two nodes. */
  public void cut(Address one, Address other) {
    cuts.add(List.of(one.toString(), other.toString()));
    cuts.add(List.of(other.toString(), one.toString()));
  }

  public void heal() {
    cuts.clear();
  }

  /** Makes the nodes report an unprotected port, although they listen on loopback. */
  public void pretendOpenPorts() {
    isOpenToAnyone = true;
  }

  /** The setup for the actor systems of the nodes. */
  public ActorSystemSetup setup() {
    return ActorSystemSetup.create(
        new RaftNode.TransportSetup(system -> observed(RaftNode.newTransport(system))));
  }

  private NodeTransport observed(NodeTransport tcp) {
    transports.put(tcp.self(), tcp);
    return (NodeTransport)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {NodeTransport.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("start")) {
                listeners.put(tcp.self(), (NodeTransport.Listener) arguments[0]);
              } else if (method.getName().equals("send")) {
                sent.merge(arguments[1].getClass(), 1L, Long::sum);
                observer.accept((NodeMessage) arguments[1]);
                if (cuts.contains(List.of(tcp.self(), arguments[0].toString()))) {
                  return null;
                }
              } else if (method.getName().equals("isOpenToAnyone")) {
                return isOpenToAnyone;
              }
              return method.invoke(tcp, arguments);
            });
  }

  /** The number of messages of this type that all nodes have sent. */
  public long sent(Class<? extends NodeMessage> type) {
    return sent.getOrDefault(type, 0L);
  }

  /**
   * Waits until the pings of {@code from} have opened its connection. Earlier messages are dropped.
   */
  void awaitConnection(RaftNode from, RaftNode to) throws Exception {
    awaitUntil(() -> transports.get(from.address().toString()).isConnected(to.address()));
  }

  /** Sends a message from the node that it names. Such messages arrive in order. */
  void send(RaftNode to, NodeMessage message) {
    transports.get(message.from()).send(to.address(), message, 0);
  }

  /** Passes a message to a node as if it had arrived, for senders that do not exist. */
  void deliver(RaftNode to, NodeMessage message) {
    listeners.get(to.address().toString()).received(message);
  }
}
