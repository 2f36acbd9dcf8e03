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
import java.util.List;
import java.util.Map;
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
            "alice",
            "--outside-client",
            "app");
    node = startNode(certificates.settings("n1") + certificates.clientAuthority());
    probe = node.createTestProbe();
  }

  /** All stop at once, because a node may wait for one that it can't reach. */
  @AfterEach
  void stopNodes() {
    kits.forEach(kit -> kit.system().terminate());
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

  @Test
  @DisplayName(
      "a member's messages arrive, but none of a node without TLS, with a client's certificate, of"
          + " another cluster, or of another authority")
  void onlyMembersHaveAccess() {
    var member = probeAsSeenFrom(startNode(certificates.settings("n2")));
    var theirs = Certificates.in(directory.resolve("theirs"), "--node", "n2=127.0.0.1");
    Certificates.in(directory.resolve("ours"), "--cluster", "other", "--node", "x1=127.0.0.1");
    var outsiders =
        Map.of(
            "no TLS", probeAsSeenFrom(startNode("")),
            "a client's certificate", probeAsSeenFrom(startNode(certificates.settings("alice"))),
            "another cluster", probeAsSeenFrom(startNode(certificates.settings("x1"))),
            "another authority", probeAsSeenFrom(startNode(theirs.settings("n2"))));

    for (var i = 0; i < 20; i++) {
      outsiders.forEach((kind, outsider) -> outsider.tell(kind));
      member.tell("member " + i);
      assertThat(probe.receiveMessage(TIMEOUT)).isEqualTo("member " + i);
    }
    probe.expectNoMessage(Duration.ofSeconds(2));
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

  @Test
  @DisplayName("the certificate of an outside client is rejected, even with the cluster's name")
  void outsideClient() throws Exception {
    for (var files : List.of(certificates.of("app"), certificates.impostorOf("app"))) {
      assertThat(staysOpen(Certificates.insisting(files), TIMEOUT)).isFalse();
    }
    var member = Certificates.insisting(certificates.of("n2"));
    assertThat(staysOpen(member, Duration.ofSeconds(1))).isTrue();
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
