package io.pekkoraft.internal.core.transport.outside;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.OutsideClients;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.tls.Certificates;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Like {@link ClientFloodTest}, for what a connection can do before it shows a certificate. */
@FullTier
class TlsFloodTest {
  /** More than a node keeps open while they have not identified themselves. */
  private static final int CONNECTIONS = 700;

  private static final byte[] TLS_CLIENT = {(byte) 0xC2};

  private final int port = FreePorts.next();
  private final List<RawClient> sockets = new ArrayList<>();
  @AutoClose private final OutsideClients systems = new OutsideClients();

  @Test
  @DisplayName("unfinished handshakes do not fill the heap, are closed, and keep no client out")
  void unfinishedHandshakes(@TempDir Path directory) throws Exception {
    var certificates =
        Certificates.in(directory, "--node", "n1=127.0.0.1", "--outside-client", "app");
    var settings = certificates.settings("n1") + certificates.clientAuthority();
    var nodes = ClientFloodTest.startNodes(directory, port, settings);
    try {
      var system = systems.start(certificates.settings("app"));
      var seeds = List.of("127.0.0.1:" + port);
      var sum = await(RaftClient.connect(system, "sum", seeds).propose(new Add(1)));

      for (var start : List.of(clientHello(), incompleteMessage())) {
        flood(start);

        assertThat(await(RaftClient.connect(system, "sum", seeds).propose(new Add(1))))
            .isEqualTo(++sum);
      }
      for (var socket : sockets) {
        socket.awaitClose();
      }
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
      nodes.destroyForcibly().waitFor();
      assertThat(Files.readString(directory.resolve("log")))
          .doesNotContain("OutOfMemoryError", " ERROR ");
    }
  }

  /** Every second connection starts like a node's. */
  private void flood(byte[] start) throws IOException {
    for (var i = 0; i < CONNECTIONS; i++) {
      sockets.add(new RawClient(port));
      try {
        sockets.getLast().send(i % 2 == 0 ? TLS_CLIENT : new byte[0]).send(start);
      } catch (SocketException _) {
        // The node has already closed the connection.
      }
    }
  }

  /** Makes the node compute a key exchange and a signature. */
  private static byte[] clientHello() throws Exception {
    var engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(true);
    var hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    engine.wrap(ByteBuffer.allocate(0), hello);
    return ClientFrames.readRest(hello.flip());
  }

  /** Two records with all but the last byte of the largest hello that the JDK accepts. */
  private static byte[] incompleteMessage() {
    var header = new byte[] {22, 3, 3, 0x40, 0};
    var record = header.length + (1 << 14);
    return ByteBuffer.allocate(2 * record - 1)
        .put(header)
        .put(new byte[] {1, 0, 0x7f, (byte) 0xfc})
        .put(record, header)
        .array();
  }
}
