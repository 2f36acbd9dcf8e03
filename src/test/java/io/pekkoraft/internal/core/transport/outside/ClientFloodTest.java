package io.pekkoraft.internal.core.transport.outside;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.ChildJvm;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.OutsideClients;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.transport.request.ControlMessageFormat;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Floods the port of a node that has a small heap. After each flood, and while its connections are
 * still open, a command of another client must commit, which needs both peers of the group.
 */
@FullTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientFloodTest {
  private static final PeerId N1 = PeerId.of("n1");

  private final int port = FreePorts.next();
  private final OutsideClients systems = new OutsideClients();
  private final List<RawClient> sockets = new ArrayList<>();
  private ActorSystem<Void> system;
  private PekkoCommandCodec codec;
  private Process nodes;
  private Path log;
  private RaftClient honest;

  record Megabyte() implements Query<byte[]>, CborSerializable {}

  static final class Nodes extends SumMachine {
    @Override
    public QueryHandler<Long> queryHandler() {
      return (sum, query) -> query instanceof Megabyte ? new byte[1 << 20] : sum;
    }

    static void main(String[] arguments) throws IOException {
      var first = new Address("raft", "nodes", "127.0.0.1", Integer.parseInt(arguments[1]));
      var second = new Address("raft", "nodes", "127.0.0.1", Integer.parseInt(arguments[2]));
      var addresses = Map.of(N1, first, PeerId.of("n2"), second);
      var nodes =
          new OnePortNodes(
              Path.of(arguments[0]),
              "pekko-raft.leadership { priorities.n1 = 1, return-leadership-after = 1s }\n"
                  + arguments[3]);
      addresses.forEach((id, address) -> {
        var system = nodes.start(id.value(), address, "");
        RaftGroup.spawn(system, "sum", id, addresses, Nodes::new, RaftSettings.create(system));
      });
      System.in.readAllBytes(); // Ends with the test's process.
      Runtime.getRuntime().halt(0);
    }
  }

  /** Starts both nodes in one process, which writes to the file {@code log} in the directory. */
  static Process startNodes(Path directory, int port, String settings) throws IOException {
    return ChildJvm.process(
            "-Xmx96m",
            "-XX:+ExitOnOutOfMemoryError",
            "-cp",
            System.getProperty("java.class.path"),
            Nodes.class.getName(),
            directory.toString(),
            "" + port,
            "" + FreePorts.next(),
            settings)
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("log").toFile())
        .start();
  }

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    log = directory.resolve("log");
    nodes = startNodes(directory, port, "");
    system = systems.start("");
    codec = new PekkoCommandCodec(SerializationExtension.get(system));
    honest = RaftClient.connect(system, "sum", List.of("127.0.0.1:" + port));
    await(honest.propose(new Add(1)));
  }

  @AfterEach
  void groupStillWorks() throws Exception {
    try {
      assertThat(nodes.isAlive()).as("the process of the nodes runs").isTrue();
      var sum = await(honest.propose(new Add(1)));
      assertThat(await(honest.read(new SumMachine.Get()))).isEqualTo(sum);
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
      sockets.clear();
      assertThat(Files.readString(log)).doesNotContain("OutOfMemoryError", " ERROR ");
    }
  }

  @AfterAll
  void stop() throws InterruptedException {
    systems.close();
    nodes.destroyForcibly().waitFor();
  }

  private RawClient connect() throws IOException {
    sockets.add(new RawClient(port));
    return sockets.getLast();
  }

  private static byte[] length(int size) {
    return RawFrames.prefix(size).array();
  }

  @Test
  @DisplayName("a malformed frame or an oversized length closes its connection")
  void malformed() throws IOException {
    connect().send("GET / HTTP/1.1\r\n\r\n".getBytes(US_ASCII)).awaitClose();
    connect().send(RawClient.PREAMBLE).send(length(1 << 20)).awaitClose();
    connect().send(new byte[] {(byte) 0xC2, 22, 3, 1}).awaitClose();
    var corrupt = ClientFrames.ping().array();
    corrupt[ClientFrames.PREFIX_BYTES] ^= 1;
    // The types 0 and 101 are the hello and the AppendEntries of a node.
    var ofNode = List.of(0, 1, 101).stream().map(it -> RawFrames.of(it.byteValue(), new byte[64]));
    var frames = new ArrayList<>(List.of(length(Integer.MAX_VALUE), length(-1), corrupt));
    ofNode.forEach(frame -> frames.add(ClientFrames.readRest(frame)));

    for (var frame : frames) {
      var socket = connect();
      socket.hello("sum");
      var answer = socket.send(frame).nextFrame().get();
      while (answer == ClientFrames.VIEW) {
        answer = socket.nextFrame().get();
      }
      assertThat(answer).isEqualTo(ClientFrames.REFUSED);
      socket.awaitClose();
    }
  }

  @Test
  @DisplayName("silent connections are closed, and do not keep a new client out")
  void silentConnections() throws Exception {
    for (var i = 0; i < 1500; i++) {
      connect().send(i % 2 == 0 ? new byte[0] : RawClient.PREAMBLE);
    }
    var newcomer = RaftClient.connect(system, "sum", List.of("127.0.0.1:" + port));
    await(newcomer.propose(new Add(1)));
    await(newcomer.close());
    for (var socket : sockets) {
      socket.awaitClose();
    }
  }

  @Test
  @DisplayName("many clients that stop in the middle of large frames do not fill the heap")
  void incompleteFrames() throws IOException {
    var incomplete = ByteBuffer.allocate(120_000).put(length(130_000)).array();
    for (var i = 0; i < 900; i++) {
      var socket = connect();
      socket.hello("sum");
      try {
        socket.send(incomplete);
      } catch (SocketException _) {
        // The node has already closed the connection.
      }
    }
    sockets.getLast().awaitClose();
  }

  @Test
  @DisplayName("a client that asks for gigabytes and never reads is disconnected")
  void neverReads() throws IOException {
    var socket = connect();
    var header = RawFrames.header(1, socket.hello("sum").groupId(), N1);
    var query = codec.encodeRequest(new Megabyte());
    var read = ClientFrames.read(header, ReadConsistency.atLeast(LogIndex.ZERO), query).array();

    assertThatThrownBy(
            () -> {
              for (var i = 0; i < 20_000_000; i++) {
                socket.send(read);
              }
            })
        .isInstanceOf(SocketException.class);
  }

  @Test
  @DisplayName("well-formed requests with extreme numbers are answered, and stop no peer")
  void extremeNumbers() throws Exception {
    var socket = connect();
    var group = socket.hello("sum").groupId();
    var header = new ClientFrames.Header(1, group, Duration.ofSeconds(2), N1);
    var controls = new ControlMessageFormat(SerializationExtension.get(system));
    ActorRef<Object> nobody = system.ignoreRef();
    var open = Bytes.wrap(controls.writeRequest(new ClientMessage.OpenSession(nobody.narrow())));
    var opening = ClientFrames.control(header, open).array();
    var session =
        (SessionId)
            awaitValue(
                    () -> controls.readReply(ClientFrames.readRest(reply(socket.send(opening)))),
                    StatusReply::isSuccess)
                .getValue();
    var last = LogIndex.of(Long.MAX_VALUE);
    var high = Long.MAX_VALUE - 1;
    var add = codec.encodeRequest(new Add(0));
    var get = codec.encodeRequest(new SumMachine.Get());
    var frames =
        new ArrayList<>(
            List.of(
                ClientFrames.propose(header, new SerialNumber(session, high, 1), add),
                ClientFrames.propose(header, new SerialNumber(session, high, high), add),
                ClientFrames.propose(header, new SerialNumber(session, 1, 1), add),
                ClientFrames.read(header, ReadConsistency.atLeast(last), get),
                ClientFrames.read(header, ReadConsistency.stale(Duration.ofDays(36_500)), get),
                ClientFrames.read(header, ReadConsistency.session(), get)));
    for (var request :
        List.<ClientMessage>of(
            new ClientMessage.KeepAlive(session, high, nobody.narrow()),
            new ClientMessage.CloseSession(SessionId.of(Long.MAX_VALUE), nobody.narrow()),
            new ClientMessage.PollNotifications(group, last, Optional.empty(), nobody.narrow()),
            new ClientMessage.PollKeys(
                group,
                Keys.prefix("\uffff".repeat(1024)),
                last,
                Optional.of(N1),
                1,
                nobody.narrow()))) {
      frames.add(ClientFrames.control(header, Bytes.wrap(controls.writeRequest(request))));
    }

    for (var frame : frames) {
      socket.send(ClientFrames.readRest(frame));
    }
    for (var left = frames.size(); left > 0; left--) {
      reply(socket);
    }
  }

  /** Returns the content of the next reply, after its number. */
  private static ByteBuffer reply(RawClient socket) throws IOException {
    while (true) {
      var frame = socket.nextFrame();
      var type = frame.get();
      if (type != ClientFrames.VIEW) {
        assertThat(type).isIn(ClientFrames.REPLY, ClientFrames.RESULT);
        return frame.position(frame.position() + Long.BYTES);
      }
      socket.send(ClientFrames.ping().array());
    }
  }
}
