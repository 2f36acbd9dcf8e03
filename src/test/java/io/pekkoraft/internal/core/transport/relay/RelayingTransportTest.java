package io.pekkoraft.internal.core.transport.relay;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.NodeSettings;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.PeerAddresses;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.liveness.NodeFailureDetector;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that two nodes whose direct link is broken can reach each other through a third node, the
 * relay. Four nodes with their failure detectors run on an in-memory network, in which the test
 * delivers the messages and advances the time.
 */
class RelayingTransportTest {
  private static final NodeSettings SETTINGS = NodeSettings.of(ConfigFactory.load());

  private final Map<Address, Host> hosts = new LinkedHashMap<>();
  private final Set<List<Host>> cutLinks = new HashSet<>();
  private final Deque<Runnable> inTransit = new ArrayDeque<>();
  private long now;
  private final Host a = new Host("a");
  private final Host b = new Host("b");
  private final Host c = new Host("c");
  private final Host d = new Host("d");

  private final class Host
      implements NodeTransport, NodeTransport.Listener, RelayingTransport.Liveness {
    private final Address address;
    private final RelayingTransport transport = new RelayingTransport(this, this);
    private final PeerAddresses peers = new PeerAddresses();
    private final NodeFailureDetector detector =
        new NodeFailureDetector(transport, peers, SETTINGS, () -> now);
    private final List<Long> requests = new ArrayList<>();
    private Listener receiver;
    private int relayedMessages;
    private boolean hasExtendedTimeout;

    private Host(String name) {
      address = new Address("pekko", "nodes", name, 1);
      hosts.put(address, this);
      transport.start(this);
    }

    private void request(Host to, long number) {
      transport.send(
          to.address,
          new ServiceRequest(self(), new RequestId(1, number), "service", 1, new byte[1]),
          1);
    }

    @Override
    public void send(Address node, NodeMessage message, int bytes) {
      relayedMessages += message instanceof NodeMessage.Relayed ? 1 : 0;
      if (!cutLinks.contains(List.of(this, hosts.get(node)))) {
        inTransit.add(() -> hosts.get(node).receiver.received(message));
      }
    }

    @Override
    public void received(NodeMessage message) {
      if (message instanceof Ping ping) {
        detector.onPing(AddressFromURIString.parse(ping.from()), ping);
      } else if (message instanceof Pong pong) {
        detector.onPong(AddressFromURIString.parse(pong.from()), pong);
      } else {
        requests.add(((ServiceRequest) message).id().number());
      }
    }

    @Override
    public void start(Listener listener) {
      receiver = listener;
    }

    @Override
    public boolean isReachable(Address node) {
      return hasExtendedTimeout || detector.uidOf(node).isPresent();
    }

    @Override
    public void recordPing(Address from) {
      detector.recordPing(from);
    }

    @Override
    public void admitClient(String client) {
      peers.node(client);
    }

    @Override
    public void processEnded(Address node) {
      detector.onProcessEnded(node);
    }

    @Override
    public String self() {
      return address.toString();
    }

    @Override
    public long uid() {
      return 1;
    }

    @Override
    public int maxFrameBytes() {
      return 1;
    }

    @Override
    public void reconnect(Address node) {}

    @Override
    public void malformed(String from, Throwable cause) {}

    @Override
    public void notSent(Address to, NodeMessage message) {}
  }

  @BeforeEach
  void connect() {
    var locator =
        PeerLocator.of(
            hosts.keySet().stream()
                .collect(Collectors.toMap(node -> PeerId.of(node.host().get()), node -> node)));
    hosts.values().forEach(host -> host.peers.useLocator("kv", locator));
    oneSecondPasses(() -> {});
  }

  private void oneSecondPasses(Runnable everyFewMessages) {
    for (var ping = 0; ping < 10; ping++) {
      now += SETTINGS.pingInterval().toNanos();
      hosts.values().forEach(host -> host.detector.tick());
      for (var count = 1; !inTransit.isEmpty(); count++) {
        inTransit.remove().run();
        if (count % 3 == 0) {
          everyFewMessages.run();
        }
      }
    }
  }

  private void cut(Host from, Host... to) {
    Stream.of(to).forEach(other -> cutLinks.add(List.of(from, other)));
    oneSecondPasses(() -> {});
  }

  private void requireContact(Host one, Host other) {
    one.request(other, 1);
    other.request(one, 2);
    assertThat(one.isReachable(other.address) && other.isReachable(one.address)).isTrue();
    oneSecondPasses(() -> {});
    assertThat(other.requests).containsExactly(1L);
    assertThat(one.requests).containsExactly(2L);
  }

  @Test
  @DisplayName("nothing is relayed while all links work")
  void staysDirect() {
    requireContact(a, b);
    assertThat(hosts.values()).allMatch(host -> host.relayedMessages == 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @DisplayName(
      "two nodes reach each other a second after their link breaks in one or both directions")
  void bridgesCutLink(boolean bothDirections) {
    if (bothDirections) {
      cutLinks.add(List.of(b, a));
    }
    cut(a, b);
    requireContact(a, b);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @DisplayName("another node takes over when the relay loses its link")
  void changesRelay(boolean first) {
    cut(a, b);
    cut(first ? c : d, b);
    requireContact(a, b);
  }

  @Test
  @DisplayName("a node that can't send is unreachable, and reaches no other node")
  void mutedNode() {
    cut(a, b, c, d);
    assertThat(a.isReachable(b.address) || b.isReachable(a.address)).isFalse();
  }

  @Test
  @DisplayName("a refused connection does not end a node that answers over a relay")
  void firewallRefuses() {
    cut(a, b);
    a.receiver.processEnded(b.address);
    requireContact(a, b);
  }

  @Test
  @DisplayName("requests return to a repaired link without loss, and in order")
  void keepsOrder() {
    cut(a, b);
    cutLinks.clear();
    var sent = new AtomicLong();

    oneSecondPasses(() -> a.request(b, sent.getAndIncrement()));

    assertThat(b.requests).hasSize(sent.intValue()).isSorted();
    a.relayedMessages = 0;
    oneSecondPasses(() -> a.request(b, 0));
    assertThat(a.relayedMessages).isZero();
  }

  @Test
  @DisplayName("a node is not reachable over a relay while its replies would take the broken link")
  void waitsForBothEnds() {
    b.hasExtendedTimeout = true;
    cut(b, a);
    assertThat(a.isReachable(b.address)).isFalse();

    b.hasExtendedTimeout = false;
    oneSecondPasses(() -> {});
    requireContact(a, b);
  }

  @Test
  @DisplayName("a client that has never reached a node directly reaches it over a relay")
  void newClient() {
    var client = new Host("client");
    var clients =
        new PeerLocator() {
          @Override
          public Optional<Address> of(String group, PeerId peer) {
            return Optional.empty();
          }

          @Override
          public SortedSet<PeerId> peers(String group) {
            return new TreeSet<>();
          }

          @Override
          public Set<Address> nodes() {
            return Set.of();
          }

          @Override
          public Set<Address> clients() {
            return Set.of(client.address);
          }
        };
    a.peers.useLocator("clients", clients);
    b.peers.useLocator("clients", PeerLocator.of(Map.of(PeerId.of("client"), client.address)));
    client.peers.useLocator(
        "kv", PeerLocator.of(Map.of(PeerId.of("a"), a.address, PeerId.of("b"), b.address)));

    cut(client, a);
    oneSecondPasses(() -> {});

    requireContact(client, a);
  }
}
