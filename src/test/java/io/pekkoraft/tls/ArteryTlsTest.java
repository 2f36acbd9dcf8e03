package io.pekkoraft.tls;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class ArteryTlsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @TempDir Path directory;
  private final List<ActorTestKit> kits = new ArrayList<>();
  private Certificates certificates;
  private ActorTestKit node;
  private TestProbe<String> probe;

  @BeforeEach
  void startFirstNode() {
    certificates =
        Certificates.in(
            directory.resolve("ours"),
            "--node",
            "n1=127.0.0.1",
            "--node",
            "n2=127.0.0.1",
            "--client",
            "alice");
    node = startNode(certificates.settings("n1"));
    probe = node.createTestProbe();
  }

  /**
   * Stops the newest actor system first, because a node with TLS would otherwise wait during its
   * shutdown for a node without TLS.
   */
  @AfterEach
  void stopNodes() {
    Collections.reverse(kits);
    kits.forEach(kit -> ActorTestKit.shutdown(kit.system(), Duration.ofSeconds(30), false));
  }

  private ActorTestKit startNode(String tls) {
    var kit = ActorTestKit.create("node", remoting(tls));
    kits.add(kit);
    return kit;
  }

  private static Config remoting(String tls) {
    return ArteryTls.configure(
        ConfigFactory.parseString(
                """
                pekko.actor.provider = remote
                pekko.remote.artery {
                  canonical { hostname = "127.0.0.1", port = 0 }
                  advanced.handshake-timeout = 20s
                }
                pekko.loglevel = OFF
                """
                    + tls)
            .withFallback(ConfigFactory.load()));
  }

  private ActorRef<String> probeAsSeenFrom(ActorTestKit other) {
    var address = ActorRefResolver.get(node.system()).toSerializationFormat(probe.ref());
    return ActorRefResolver.get(other.system()).resolveActorRef(address);
  }

  /**
   * Checks that no message of the other node arrives, while later messages of a cluster member do
   * arrive.
   */
  private void assertNoAccess(ActorTestKit other) {
    var outsider = probeAsSeenFrom(other);
    var member = probeAsSeenFrom(startNode(certificates.settings("n2")));
    for (var i = 0; i < 20; i++) {
      outsider.tell("other");
      member.tell("member " + i);
      assertThat(probe.receiveMessage(TIMEOUT)).isEqualTo("member " + i);
    }
    probe.expectNoMessage(Duration.ofMillis(500));
  }

  @Test
  @DisplayName("a cluster member can send messages to the node")
  void member() {
    probeAsSeenFrom(startNode(certificates.settings("n2"))).tell("hello");
    assertThat(probe.receiveMessage(TIMEOUT)).isEqualTo("hello");
  }

  @Test
  @DisplayName("a node without TLS has no access")
  void withoutTls() {
    assertNoAccess(startNode(""));
  }

  @Test
  @DisplayName(
      "a node with a certificate of another authority has no access, even with a member's name")
  void otherAuthority() {
    var others = Certificates.in(directory.resolve("theirs"), "--node", "n2=127.0.0.1");
    assertNoAccess(startNode(others.settings("n2")));
  }

  @Test
  @DisplayName("a client certificate of the same authority gives no access to a node's port")
  void clientCertificate() {
    assertNoAccess(startNode(certificates.settings("alice")));
  }

  @Test
  @DisplayName("a node of another cluster with the same authority has no access")
  void otherCluster() {
    Certificates.in(directory.resolve("ours"), "--cluster", "other", "--node", "x1=127.0.0.1");
    assertNoAccess(startNode(certificates.settings("x1")));
  }

  @Test
  @DisplayName(
      "a connection without a certificate is closed, and one with a member's certificate is not")
  void connectionNeedsCertificate() throws Exception {
    var memberContext = certificates.of("n2").context();
    assertThat(staysOpen(memberContext, Duration.ofSeconds(1)))
        .as("open with a certificate")
        .isTrue();
    assertThat(staysOpen(withoutCertificate(), TIMEOUT)).as("open without a certificate").isFalse();
  }

  /** A TLS context that trusts every certificate and has none. */
  private static SSLContext withoutCertificate() throws Exception {
    var context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {new TrustAllCertificates()}, null);
    return context;
  }

  /**
   * Whether the node keeps a new connection open. The check needs a read, because in TLS 1.3 a
   * client completes its handshake before it learns that its certificate was refused.
   */
  private boolean staysOpen(SSLContext context, Duration readTimeout) throws IOException {
    var port = node.system().address().getPort().orElseThrow();
    try (var socket =
        (SSLSocket)
            context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket.startHandshake();
      socket.setSoTimeout((int) readTimeout.toMillis());
      return socket.getInputStream().read() >= 0;
    } catch (SocketTimeoutException silent) {
      return true;
    } catch (IOException refused) {
      return false;
    }
  }
}
