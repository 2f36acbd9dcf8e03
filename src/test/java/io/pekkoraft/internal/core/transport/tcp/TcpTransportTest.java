package io.pekkoraft.internal.core.transport.tcp;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.transport.NodeFormats;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeMessageSerializer;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.tls.ArteryTls;
import io.pekkoraft.tls.Certificates;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.NotSerializableException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@FullTier
class TcpTransportTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");

  /** The frame type of a message; any type other than {@link HelloFrame#TYPE} would do. */
  private static final int MESSAGE_FRAME_TYPE = 1;

  private static final int UNKNOWN_FRAME_TYPE = 100;
  private static final TcpSettings SETTINGS = new TcpSettings(50, 1 << 20);

  private final List<Node> nodes = new ArrayList<>();
  private final Node n1 = new Node(FreePorts.next(), "");
  private final Node n2 = new Node(FreePorts.next(), "");

  @AfterEach
  void shutdown() {
    nodes.forEach(Node::close);
  }

  /** A node with a transport. It records everything that the transport reports to its listener. */
  private final class Node implements NodeTransport.Listener {
    private final ActorTestKit kit;
    private final Address address;
    private final TcpTransport transport;
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private final BlockingQueue<NodeMessage> notSent = new LinkedBlockingQueue<>();
    private final BlockingQueue<Throwable> malformed = new LinkedBlockingQueue<>();
    private final BlockingQueue<Address> ended = new LinkedBlockingQueue<>();

    private Node(int port, String settings) {
      kit =
          ActorTestKit.create(
              ArteryTls.configure(
                  ConfigFactory.parseString(settings).withFallback(ConfigFactory.load())));
      nodes.add(this);
      address = new Address("pekko", "nodes", "127.0.0.1", port);
      transport =
          new TcpTransport(
              (ExtendedActorSystem) kit.system().classicSystem(), address, port, SETTINGS);
      transport.start(this);
    }

    private void close() {
      kit.shutdownTestKit();
    }

    @Override
    public void received(NodeMessage message) {
      received.add(message);
    }

    @Override
    public void notSent(Address to, NodeMessage message) {
      notSent.add(message);
    }

    @Override
    public void malformed(String from, Throwable cause) {
      malformed.add(cause);
    }

    @Override
    public void processEnded(Address node) {
      ended.add(node);
    }

    private Ping ping(long uid) {
      return new Ping(address.toString(), uid, 0);
    }

    /** Sends pings until a message arrives, and returns that message. */
    private Object connect(Node to) throws InterruptedException {
      for (var uid = 1; ; uid++) {
        transport.send(to.address, ping(uid), 0);
        var arrived = to.received.poll(20, TimeUnit.MILLISECONDS);
        if (arrived != null) {
          return arrived;
        }
      }
    }

    private Socket openRawConnection() throws IOException {
      return new Socket(InetAddress.getLoopbackAddress(), SETTINGS.port(address));
    }

    private void write(Socket socket, int type, byte[] content) throws IOException {
      var frame = FrameFormat.write(type, content);
      socket.getOutputStream().write(ByteBufUtil.getBytes(frame));
      frame.release();
    }

    private void assertClosedAsMalformed(Socket socket, String reason) throws Exception {
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
      assertThat(malformed.poll(10, TimeUnit.SECONDS))
          .isInstanceOf(ProtocolException.class)
          .hasMessageContaining(reason);
    }
  }

  private static PeerDelivery delivery(Node from, PeerMessage message) {
    return new PeerDelivery(
        from.address.toString(), "group", P1, P2, new PeerEnvelope(GroupId.of(7), message));
  }

  @Test
  @DisplayName("a node learns another node's format versions, and learns when they change")
  void reportsFormats() throws Exception {
    assertThat(n2.transport.formatsOf(n1.address)).isEmpty();
    n1.connect(n2);
    n2.connect(n1);
    assertThat(n2.transport.formatsOf(n1.address))
        .contains(NodeFormats.ofThisRelease(FormatVersions.OF_0_4_0));

    n1.transport.advertise(FormatVersions.OF_0_5_0);
    n1.transport.send(n2.address, n1.ping(-1), 0);
    while (!n1.ping(-1).equals(n2.received.take())) {
      // Skip the pings that were sent while connecting.
    }

    assertThat(n2.transport.formatsOf(n1.address))
        .contains(NodeFormats.ofThisRelease(FormatVersions.OF_0_5_0));
  }

  @Test
  @DisplayName("nodes reach each other, and messages arrive unchanged and in order")
  void deliversInOrder() throws Exception {
    n1.connect(n2);
    n2.connect(n1);
    var entries =
        EntryBatch.of(LogEntry.noOp(Term.of(3)), LogEntry.skip(Term.of(4), LogIndex.of(1)));
    var round = 10;
    var leaseNanos = 11;
    var heartbeat =
        new AppendEntries(
            P1,
            Term.of(5),
            new LogPosition(Term.of(2), LogIndex.of(9)),
            EntryBatch.EMPTY,
            LogIndex.of(8),
            round,
            leaseNanos);
    var append =
        new AppendEntries(
            P1,
            Term.of(5),
            new LogPosition(Term.of(2), LogIndex.of(9)),
            entries,
            LogIndex.of(8),
            round,
            leaseNanos);
    var accepted = new AppendAccepted(P1, Term.of(5), LogIndex.of(9), round, Incarnation.of(12), 1);
    var all =
        List.of(
            delivery(n1, append),
            delivery(n1, heartbeat),
            delivery(n1, accepted),
            delivery(n1, new TimeoutNow(P1, Term.of(5))),
            new CoalescedMessages(
                n1.address.toString(), List.of(delivery(n1, heartbeat), delivery(n1, accepted))),
            n1.ping(-1));
    all.forEach(message -> n1.transport.send(n2.address, message, 0));
    for (var message : all) {
      Object arrived = n2.received.take();
      // Skip the remaining pings of connect(), whose uids are positive.
      while (arrived instanceof Ping ping && ping.uid() > 0) {
        arrived = n2.received.take();
      }
      assertThat(arrived).isEqualTo(message);
    }
    assertThat(n2.malformed).isEmpty();
  }

  @Test
  @DisplayName(
      "the end of a node's process is reported, and messages to the node are refused until it has"
          + " restarted")
  void reconnectsAfterRestart() throws Exception {
    n1.connect(n2);
    n2.close();
    while (n1.notSent.isEmpty()) {
      n1.transport.send(n2.address, n1.ping(1), 0);
    }
    while (n1.ended.isEmpty()) {
      n1.transport.send(n2.address, n1.ping(1), 0);
    }
    assertThat(n1.ended.take()).isEqualTo(n2.address);
    var restarted = new Node((Integer) n2.address.port().get(), "");
    assertThat(n1.connect(restarted)).isInstanceOf(Ping.class);
    n1.transport.reconnect(n2.address);
    restarted.received.clear();
    assertThat(n1.connect(restarted)).isInstanceOf(Ping.class);
  }

  @Test
  @DisplayName("messages to a node that does not read are refused when the send buffer is full")
  void refusesWhenSendBufferIsFull() throws Exception {
    var port = FreePorts.next();
    var nonReadingNode = new Address("pekko", "nodes", "127.0.0.1", port);
    var payload = new byte[100_000];
    var large = new NodeMessage.Reply(n1.address.toString(), new RequestId(1, 1), payload);
    try (var server =
        new ServerSocket(SETTINGS.port(nonReadingNode), 1, InetAddress.getLoopbackAddress())) {
      n1.transport.send(nonReadingNode, large, payload.length);
      try (var connection = server.accept()) {
        connection.getInputStream().read(); // Reads the first byte of n1's Hello frame.
        n1.notSent.clear();
        var sent = 0;
        while (n1.notSent.isEmpty()) {
          n1.transport.send(nonReadingNode, large, payload.length);
          sent++;
        }
        assertThat(sent).isBetween(1, 1000);
      }
    }
  }

  @Test
  @DisplayName(
      "an invalid frame closes its connection, and the node remains reachable for other nodes")
  void invalidFrameClosesConnection() throws Exception {
    n1.connect(n2);
    var hello = new HelloFrame("pekko://nodes@127.0.0.1:1", n2.address.toString()).toBytes();
    try (var socket = n2.openRawConnection()) {
      n2.write(socket, MESSAGE_FRAME_TYPE, hello);
      n2.assertClosedAsMalformed(socket, "not a hello");
    }
    try (var socket = n2.openRawConnection()) {
      n2.write(socket, HelloFrame.TYPE, new HelloFrame("x", n1.address.toString()).toBytes());
      n2.assertClosedAsMalformed(socket, "tries to reach " + n1.address);
    }
    try (var socket = n2.openRawConnection()) {
      n2.write(socket, HelloFrame.TYPE, new HelloFrame("x", "a\nb").toBytes());
      n2.assertClosedAsMalformed(socket, "tries to reach a\\nb");
    }
    try (var socket = n2.openRawConnection()) {
      n2.write(socket, HelloFrame.TYPE, new HelloFrame("a\nb", n2.address.toString()).toBytes());
      n2.assertClosedAsMalformed(socket, "control characters");
    }
    var frame = FrameFormat.write(MESSAGE_FRAME_TYPE, new byte[20]);
    try (var socket = n2.openRawConnection()) {
      n2.write(socket, HelloFrame.TYPE, hello);
      var damaged = ByteBufUtil.getBytes(frame);
      damaged[15] ^= 1; // Flips a bit of the content.
      socket.getOutputStream().write(damaged);
      n2.assertClosedAsMalformed(socket, "checksum");
    }
    frame.release();
    try (var socket = n2.openRawConnection()) {
      n2.write(socket, HelloFrame.TYPE, hello);
      var forged = new FrameFormat(serializer()).write(n1.ping(77));
      socket.getOutputStream().write(ByteBufUtil.getBytes(forged));
      forged.release();
      n2.assertClosedAsMalformed(socket, "in the name of " + n1.address);
    }
    n2.received.clear();
    n1.connect(n2);
  }

  @Test
  @DisplayName("a ping overtakes the megabytes that wait for a slow receiver")
  void pingOvertakesBulkData() throws Exception {
    var slow = new Address("pekko", "nodes", "127.0.0.1", FreePorts.next());
    var large =
        new NodeMessage.Reply(n1.address.toString(), new RequestId(1, 1), new byte[1 << 20]);
    var pingType = 1 + NodeMessageSerializer.MANIFESTS_BY_FRAME_TYPE.indexOf("ping/1");
    try (var server = new ServerSocket(SETTINGS.port(slow), 1, InetAddress.getLoopbackAddress())) {
      server.setReceiveBufferSize(32 << 10);
      n1.transport.send(slow, large, large.content().length);
      awaitUntil(() -> n1.transport.isReady(slow));
      try (var in = new DataInputStream(server.accept().getInputStream())) {
        in.skipNBytes(in.readInt()); // The hello.
        for (var i = 0; i < 4; i++) {
          n1.transport.send(slow, large, large.content().length);
        }
        in.skipNBytes(in.readInt());

        n1.transport.send(slow, n1.ping(1), 0);

        var bytesUntilPing = 0;
        byte[] frame;
        do {
          frame = in.readNBytes(in.readInt());
          bytesUntilPing += frame.length;
        } while (frame[Integer.BYTES] != pingType);
        assertThat(bytesUntilPing).isLessThan(512 << 10);
      }
    }
  }

  private NodeMessageSerializer serializer() {
    return new NodeMessageSerializer((ExtendedActorSystem) n1.kit.system().classicSystem());
  }

  @Test
  @DisplayName("a message that can't be read is reported, and the next one arrives")
  void skipsUnreadableMessage() throws Exception {
    try (var socket = n2.openRawConnection()) {
      n2.write(
          socket,
          HelloFrame.TYPE,
          new HelloFrame(n1.address.toString(), n2.address.toString()).toBytes());
      n2.write(socket, UNKNOWN_FRAME_TYPE, new byte[1]);
      var truncatedContent = new byte[] {0, 9, 1};
      n2.write(socket, ReplicationFrames.APPEND_ENTRIES, truncatedContent);
      for (var i = 0; i < 2; i++) {
        assertThat(n2.malformed.take()).isInstanceOf(NotSerializableException.class);
      }
      var ping = new FrameFormat(serializer()).write(n1.ping(5));
      socket.getOutputStream().write(ByteBufUtil.getBytes(ping));
      ping.release();
      assertThat(n2.received.take()).isEqualTo(n1.ping(5));
    }
  }

  @Test
  @DisplayName("with TLS, only nodes of the same cluster can connect")
  void tlsAdmitsOnlyClusterNodes(@TempDir Path directory) throws Exception {
    var certificates =
        Certificates.in(
            directory.resolve("ours"),
            "--node",
            "a=127.0.0.1",
            "--node",
            "b=127.0.0.1",
            "--client",
            "eve");
    var a = new Node(FreePorts.next(), certificates.settings("a"));
    var b = new Node(FreePorts.next(), certificates.settings("b"));
    a.connect(b);
    b.connect(a);
    var client = new Node(FreePorts.next(), certificates.settings("eve"));
    for (var outsider : List.of(n1, client)) {
      b.malformed.clear();
      do {
        outsider.transport.send(b.address, outsider.ping(99), 0);
      } while (b.malformed.poll(20, TimeUnit.MILLISECONDS) == null);
    }
    assertThat(b.received).doesNotContain(n1.ping(99), client.ping(99));

    // The outsiders keep reconnecting to b, so its next report could be about them.
    var c = new Node(FreePorts.next(), certificates.settings("b"));
    var context = certificates.of("eve").context();
    try (var socket =
        context.getSocketFactory().createSocket("127.0.0.1", SETTINGS.port(c.address))) {
      var hello =
          FrameFormat.write(HelloFrame.TYPE, new HelloFrame("x", c.address.toString()).toBytes());
      var ping = new FrameFormat(serializer()).write(new Ping("x", 99, 0));
      // Both frames arrive together with the end of the TLS handshake.
      var both = Unpooled.wrappedBuffer(hello, ping);
      socket.getOutputStream().write(ByteBufUtil.getBytes(both));
      both.release();
      assertThat(c.malformed.take()).hasMessageContaining("no subject name in common");
    }
    assertThat(c.received).doesNotContain(new Ping("x", 99, 0));
  }

  @Test
  @DisplayName("the error for a port in use names the setting port-offset")
  void errorForPortInUseNamesSetting() {
    assertThatThrownBy(() -> new Node((Integer) n1.address.port().get(), ""))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("port-offset");
  }
}
