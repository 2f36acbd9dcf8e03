package io.pekkoraft.internal.core.transport.outside;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.transport.request.ControlMessageFormat;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.SessionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests an outside client against scripted nodes. The peer {@code a} runs on the host {@code a}.
 */
class GroupConnectionsTest {
  private final ActorTestKit kit = ActorTestKit.create();
  private final Serialization serialization = SerializationExtension.get(kit.system());
  private final Map<String, Wire.Receiver> open = new TreeMap<>();
  private final List<StatusReply<?>> replies = new ArrayList<>();
  private final GroupConnections connections =
      new GroupConnections(
          "sum",
          List.of(Endpoint.parse("seed:1")),
          (node, onOpen, receiver) -> {
            open.put(node.host(), receiver);
            onOpen.accept(new SilentWire(node.host()));
          },
          serialization,
          1 << 20);
  private final OutsideRequests requests = new OutsideRequests(connections, serialization);
  private long lastNumber;

  private final class SilentWire implements Wire {
    private final String host;

    SilentWire(String host) {
      this.host = host;
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public void write(byte[] bytes, Runnable whenDone) {
      whenDone.run();
    }

    @Override
    public void close() {
      open.remove(host);
    }
  }

  @BeforeEach
  void start() {
    connections.tick();
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private static ByteBuffer view(long groupId, String here, String... known) {
    var peers = new TreeMap<PeerId, Endpoint>();
    PeerId.setOf(known).forEach(peer -> peers.put(peer, new Endpoint(peer.value(), 1)));
    var local = here.isEmpty() ? PeerId.setOf() : PeerId.setOf(here);
    return ClientFrames.view(new GroupView(GroupId.of(groupId), 1000, local, peers));
  }

  private void send(String host, ByteBuffer frame) {
    assertThat(open).containsKey(host);
    open.get(host).received(frame);
  }

  private boolean ask(String peer, ClientMessage request) {
    var isSent = requests.ask(PeerId.of(peer), request, Duration.ofSeconds(1), replies::add);
    lastNumber += isSent ? 1 : 0;
    return isSent;
  }

  private ClientMessage openSession() {
    return new ClientMessage.OpenSession(kit.system().ignoreRef());
  }

  private void grantSession(String host, long id) {
    var reply = StatusReply.success(SessionId.of(id));
    var bytes = new ControlMessageFormat(serialization).writeReply(reply);
    send(host, ClientFrames.reply(lastNumber, Bytes.wrap(bytes)));
  }

  @Test
  @DisplayName(
      "a seed may be a forwarded port, whose node has an address that the client can't use")
  void forwardedPort() {
    send("seed", view(7, "a", "a", "b"));

    assertThat(open).containsOnlyKeys("seed", "b");
    assertThat(ask("a", openSession())).isTrue();
    assertThat(ask("b", openSession())).isFalse();
  }

  @Test
  @DisplayName("another group at the address of a member gets no request, even during an outage")
  void reusedAddress() {
    send("seed", view(7, "a", "a", "b"));
    send("b", view(8, "b", "b", "c"));
    assertThat(ask("b", openSession())).isFalse();

    open.get("seed").closed("The node has stopped.");

    assertThat(ask("b", openSession())).isFalse();
    assertThat(open).doesNotContainKey("c");
    assertThat(connections.whyNoPeer().orElseThrow())
        .contains("seed:1: The node has stopped.", "b:1: The node runs another group");
  }

  @Test
  @DisplayName("a client refuses the group that replaces its own, and continues if its own returns")
  void newGroup() {
    send("seed", view(0, "", "a"));
    send("a", view(7, "a", "a"));

    send("a", view(8, "a", "a"));

    assertThat(connections.whyNoPeer()).isEmpty();
    assertThat(connections.peers()).containsExactly(PeerId.of("a"));
    ask("a", openSession());
    assertThat(replies)
        .singleElement()
        .extracting(StatusReply::getError)
        .hasFieldOrPropertyWithValue("reason", CommandRefused.Reason.OTHER_GROUP);

    send("a", view(7, "a", "a"));
    lastNumber = 0;
    ask("a", openSession());
    grantSession("a", 4);
    assertThat(replies.getLast().getValue()).isEqualTo(SessionId.of(4));
  }

  @Test
  @DisplayName("a client waits for its group until most seeds lead to a group with unknown members")
  void reusedSeed() {
    var routes = routesAfterOutage();

    routes.update(views(8, List.of("a"), "a", "x", "y"));
    assertThat(routes.replacement()).isEmpty();

    routes.update(views(8, List.of("a", "b"), "a", "b", "y"));
    assertThat(routes.replacement()).isPresent();
    assertThat(routes.routes()).isEmpty();
  }

  @Test
  @DisplayName("a client reports a group that was recovered from one of its members")
  void recoveredGroup() {
    var routes = routesAfterOutage();

    routes.update(views(8, List.of("a"), "a"));

    assertThat(routes.replacement()).isPresent();
    assertThat(routes.routes()).isEmpty();
  }

  private static GroupRoutes routesAfterOutage() {
    var hosts = List.of("a", "b", "c");
    var routes = new GroupRoutes(hosts.stream().map(host -> new Endpoint(host, 1)).toList());
    routes.update(views(7, hosts, "a", "b", "c"));
    routes.update(views(7, List.of()));
    return routes;
  }

  private static SequencedMap<Endpoint, GroupView> views(
      long groupId, List<String> hosts, String... known) {
    var views = new LinkedHashMap<Endpoint, GroupView>();
    for (var host : hosts) {
      var frame = view(groupId, host, known).position(ClientFrames.HEADER_BYTES);
      views.put(new Endpoint(host, 1), ClientFrames.readView(frame));
    }
    return views;
  }

  @Test
  @DisplayName("an address is forgotten only after the leader has answered")
  void formerMembers() {
    send("seed", view(7, "a", "a", "b"));
    send("seed", view(7, "a", "a"));
    connections.tick();
    assertThat(open).containsKey("b");

    ask("a", openSession());
    grantSession("seed", 3);
    connections.tick();
    assertThat(open).containsOnlyKeys("seed");
  }

  @Test
  @DisplayName("a request has an unknown outcome unless the node says that it has refused it")
  void outcomes() {
    send("seed", view(7, "a", "a"));
    ask("a", openSession());
    send("seed", ClientFrames.busy(lastNumber, false));
    ask("a", openSession());
    send("seed", ClientFrames.busy(lastNumber, true));
    ask("a", openSession());
    for (var i = 0; i <= NodeLink.MAX_SILENT_TICKS; i++) {
      connections.tick();
    }

    assertThat(replies)
        .<Class<?>>map(reply -> reply.getError().getClass())
        .containsExactly(Overloaded.class, OutcomeUnknown.class, OutcomeUnknown.class);
  }

  @Test
  @DisplayName("fuzzed frames of a node at most close the connection, and answer a request once")
  void fuzz() {
    var samples =
        List.of(
            view(7, "a", "a", "b"),
            ClientFrames.refused("no"),
            ClientFrames.busy(1, true),
            ClientFrames.reply(1, Bytes.wrap("\nsession-id\3".getBytes(US_ASCII))),
            ClientFrames.result(1, LogIndex.of(1), RawFrames.payload(18, "", new byte[8])));
    for (var seed = 1; seed <= 3000; seed++) {
      var random = new SplittableRandom(seed);
      var link = new NodeLink(new Endpoint("a", 1), "sum", serialization, 1 << 20, () -> {});
      link.opened(new SilentWire("a"));
      link.send(1, ClientFrames.ping(), replies::add);
      var sample = samples.get(random.nextInt(samples.size())).array();
      var content =
          Arrays.copyOfRange(sample, ClientFrames.HEADER_BYTES, sample.length - random.nextInt(2));
      content[random.nextInt(content.length)] = (byte) random.nextInt();

      link.received(RawFrames.of(sample[RawFrames.TYPE_OFFSET], content));
      link.closed("The test has ended.");

      assertThat(replies).as("seed %d", seed).hasSize(seed);
    }
  }
}
