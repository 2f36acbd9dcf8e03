package io.pekkoraft.internal.core.transport.tls;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.tcp.TcpSettings;
import io.pekkoraft.internal.core.transport.tcp.TcpTransport;
import io.pekkoraft.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.remote.artery.tcp.ConfigSSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import scala.Option;

/**
 * Tests which nodes can exchange pings over the library's own TCP port, for each way of configuring
 * TLS in Pekko's Artery remoting.
 */
@FourEventLoops
@FullTier
class NodeTlsTest {
  private static final String ALL_INTERFACES = "\npekko.remote.artery.bind.hostname = 0.0.0.0\n";
  private static final String KEY_STORE = "pekko.remote.artery.ssl.config-ssl-engine.";

  @TempDir static Path directory;
  private static Certificates ours;
  private final List<ConnectedNodes> started = new ArrayList<>();

  @BeforeAll
  static void createCertificates() throws Exception {
    ours =
        Certificates.in(
            directory, "--days", "30", "--node", "n1=127.0.0.1", "--node", "elsewhere=127.0.0.9");
    Certificates.in(directory, "--cluster", "other", "--node", "stranger=127.0.0.1");
    for (var name : List.of("n1", "elsewhere")) {
      ours.openssl(
          "pkcs12 -export -in %1$s.crt -inkey %1$s.key -out %1$s.p12 -passout pass:changeme"
              .formatted(name));
    }
    var trust = KeyStore.getInstance("PKCS12");
    trust.load(null, null);
    try (var in = Files.newInputStream(directory.resolve("ca.crt"));
        var out = Files.newOutputStream(directory.resolve("trust.p12"))) {
      trust.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
      trust.store(out, "changeme".toCharArray());
    }
  }

  @AfterEach
  void stopNodes() {
    started.forEach(ConnectedNodes::close);
  }

  @Test
  @DisplayName("with Artery's key store, a node without TLS is refused")
  void usesKeyStoreOfArtery() throws Exception {
    var node = start(keyStore("n1"));
    assertConnect(node, start(keyStore("n1")));
    assertRefused(start(""), node);
    assertExpiresInDays(node, 30);
  }

  @Test
  @DisplayName("Artery's verification of host names applies")
  void verifiesHostNames() throws Exception {
    var node = start(keyStore("n1") + KEY_STORE + "hostname-verification = on");
    assertConnect(node, start(keyStore("n1")));
    assertRefused(node, start(keyStore("elsewhere")));
  }

  @Test
  @DisplayName("with Pekko's rotating keys, a node of another cluster is refused")
  void usesRotatingKeysOfArtery() throws Exception {
    var node = start(rotatingKeys());
    assertConnect(node, start(rotatingKeys()));
    ours.openssl(
        "pkcs12 -export -in stranger.crt -inkey stranger.key -out stranger.p12 -passout"
            + " pass:changeme");
    assertRefused(start(keyStore("stranger")), node);
    assertExpiresInDays(node, 30);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @DisplayName("a provider from a Setup can refuse sessions, as the server and as the client")
  void obeysProviderFromSetup(boolean asServer) throws Exception {
    var refusals = new AtomicInteger();
    var setup =
        SSLEngineProviderSetup.create(system ->
            new ConfigSSLEngineProvider(system) {
              @Override
              public Option<Throwable> verifyServerSession(String host, SSLSession session) {
                return asServer ? refuse() : Option.empty();
              }

              @Override
              public Option<Throwable> verifyClientSession(String host, SSLSession session) {
                return asServer ? Option.empty() : refuse();
              }

              private Option<Throwable> refuse() {
                return Option.apply(new SSLException("Refusal " + refusals.incrementAndGet()));
              }
            });
    var node = start(ActorSystemSetup.create(setup), keyStore("n1"));
    var other = start(keyStore("n1"));
    introduce(node, other);
    awaitUntil(() -> refusals.get() >= 3);
    assertThat(node.uidOf(other.address())).isEmpty();
  }

  @ParameterizedTest
  @DisplayName("the keys that cert-manager issues work, under an intermediate authority")
  @CsvSource({
    "genrsa -traditional, BEGIN RSA PRIVATE",
    "ecparam -genkey -name prime256v1, BEGIN EC PRIVATE",
    "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384, BEGIN PRIVATE",
    "genpkey -algorithm ed25519, BEGIN PRIVATE"
  })
  void acceptsKeysAndChains(String createKey, String label) throws Exception {
    var authority =
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=%1$s -keyout"
            + " %1$s.key -out %1$s.crt";
    ours.openssl(authority.formatted("root"));
    ours.openssl(authority.formatted("middle") + " -days 7 -CA root.crt -CAkey root.key");
    ours.openssl(createKey + " -out leaf.key");
    ours.openssl(
        "req -x509 -key leaf.key -subj /CN=shop -addext basicConstraints=CA:FALSE -CA middle.crt"
            + " -CAkey middle.key -out leaf.crt");
    var leaf = ours.of("leaf");
    assertThat(leaf.privateKey()).content().contains(label);
    replace(leaf.certificate(), leaf.certificate(), ours.of("middle").certificate());
    var settings = pem(ours, "leaf").replace("ca.crt", "root.crt");

    var node = start(settings);
    assertConnect(node, start(settings));
    assertExpiresInDays(node, 7);
  }

  @Test
  @DisplayName("a running node moves to a new authority, and then refuses the old one")
  void rotatesAuthority(@TempDir Path root) throws Exception {
    var before =
        Certificates.in(
            root.resolve("old"),
            "--days",
            "10",
            "--node",
            "n1=127.0.0.1",
            "--node",
            "n2=127.0.0.1");
    var after = Certificates.in(root.resolve("new"), "--days", "90", "--node", "n1=127.0.0.1");
    var files = before.of("n1");
    var renewed = after.of("n1");
    var node = start(pem(before, "n1") + "pekko-raft.limits-for-tests.tls.reload-interval = 0s");
    assertExpiresInDays(node, 10);

    replace(files.authority(), files.authority(), renewed.authority());
    replace(files.certificate(), renewed.certificate());
    replace(files.privateKey(), renewed.privateKey());
    assertConnect(node, start(pem(before, "n2")));
    assertConnect(node, start(pem(after, "n1")));
    assertExpiresInDays(node, 90);

    replace(files.authority(), renewed.authority());
    assertRefused(start(pem(before, "n2")), node);
  }

  @Test
  @DisplayName("the TLS of classic remoting, and PEM files that Artery ignores, are refused")
  void refusesWeakerPort() {
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString(keyStore("n1") + ours.settings("n1"))
                .withFallback(ConfigFactory.load()));
    try {
      var system = (ExtendedActorSystem) kit.system().classicSystem();
      assertThatThrownBy(
              () -> NodeTls.of(system, new Address("pekko.ssl.tcp", "nodes", "127.0.0.1", 1)))
          .hasMessageContaining("Switch to Artery");
      assertThatThrownBy(() -> NodeTls.of(system, new Address("pekko", "nodes", "127.0.0.1", 1)))
          .hasMessageContaining("between-nodes = off");
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("a port beyond loopback is open to anyone unless it has mutual TLS")
  void tellsWhetherPortIsOpen() {
    assertThat(wouldBeOpen("")).isFalse();
    assertThat(wouldBeOpen(ALL_INTERFACES)).isTrue();
    assertThat(wouldBeOpen(ALL_INTERFACES + keyStore("n1"))).isFalse();
    assertThat(
            wouldBeOpen(
                ALL_INTERFACES
                    + keyStore("n1")
                    + KEY_STORE
                    + "require-mutual-authentication = off"))
        .isTrue();
  }

  @Test
  @DisplayName("a node listens beyond loopback only with mutual TLS or on a trusted network")
  void refusesOpenPort() {
    var oneWay = keyStore("n1") + KEY_STORE + "require-mutual-authentication = off";
    for (var open : List.of("", oneWay)) {
      assertThat(failureToListen(open)).hasMessageContaining("pekko-raft.trusted-network = on");
    }
    for (var allowed : List.of(keyStore("n1"), "pekko-raft.trusted-network = on")) {
      assertThat(failureToListen(allowed)).hasMessageContaining("Can't listen on 192.0.2.1");
    }
  }

  /** No machine has this address (RFC 5737), so even an allowed start opens no port. */
  private static Throwable failureToListen(String settings) {
    var config = ConfigFactory.parseString(settings).withFallback(ConfigFactory.load());
    var kit = ActorTestKit.create(config);
    try {
      var transport =
          new TcpTransport(
              (ExtendedActorSystem) kit.system().classicSystem(),
              new Address("pekko", "nodes", "192.0.2.1", 7400),
              1,
              TcpSettings.of(config));
      return catchThrowable(() -> transport.start(null));
    } finally {
      kit.shutdownTestKit();
    }
  }

  /** Does not start the transport, so that no port is opened. */
  private static boolean wouldBeOpen(String settings) {
    var config = ConfigFactory.parseString(settings).withFallback(ConfigFactory.load());
    var kit = ActorTestKit.create(config);
    try {
      return new TcpTransport(
              (ExtendedActorSystem) kit.system().classicSystem(),
              new Address("pekko", "nodes", "127.0.0.1", 1),
              1,
              TcpSettings.of(config))
          .isOpenToAnyone();
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static String keyStore(String name) {
    return """
    pekko.remote.artery {
      transport = tls-tcp
      ssl.config-ssl-engine { key-store = "%1$s/%2$s.p12", trust-store = "%1$s/trust.p12" }
    }
    """
        .formatted(directory, name);
  }

  private static String rotatingKeys() {
    return """
    pekko.remote.artery.transport = tls-tcp
    pekko.remote.artery.ssl {
      ssl-engine-provider = org.apache.pekko.remote.artery.tcp.ssl.RotatingKeysSSLEngineProvider
      rotating-keys-engine {
        key-file = "%1$s/n1.key", cert-file = "%1$s/n1.crt", ca-cert-file = "%1$s/ca.crt"
      }
    }
    """
        .formatted(directory);
  }

  private static String pem(Certificates certificates, String name) {
    return "include classpath(\"pekko-raft-tls.conf\")\n" + certificates.settings(name) + "\n";
  }

  private static void replace(Path file, Path... parts) throws IOException {
    var content = new StringBuilder();
    for (var part : parts) {
      content.append(Files.readString(part));
    }
    Files.writeString(file, content);
  }

  private RaftNode start(String settings) {
    return start(ActorSystemSetup.empty(), settings);
  }

  private RaftNode start(ActorSystemSetup setup, String settings) {
    var nodes = new ConnectedNodes(setup, settings, "p1");
    started.add(nodes);
    return RaftNode.get(nodes.system("p1"));
  }

  /** Makes two nodes ping each other. */
  private void introduce(RaftNode one, RaftNode other) {
    var locator =
        PeerLocator.of(Map.of(PeerId.of("p1"), one.address(), PeerId.of("p2"), other.address()));
    List.of(one, other).forEach(node -> node.useLocator("group-" + started.size(), locator));
  }

  private void assertConnect(RaftNode one, RaftNode other) throws Exception {
    introduce(one, other);
    awaitUntil(() -> one.uidOf(other.address()).isPresent());
  }

  private void assertRefused(RaftNode client, RaftNode server) throws Exception {
    var before = server.counters().malformed();
    introduce(client, server);
    awaitUntil(() ->
        server.counters().malformed() >= before + 3 || client.uidOf(server.address()).isPresent());
    assertThat(client.uidOf(server.address())).isEmpty();
  }

  private static void assertExpiresInDays(RaftNode node, int days) {
    var latest = Instant.now().plus(Duration.ofDays(days));
    assertThat(node.certificateExpiry().orElseThrow()).isBetween(latest.minusSeconds(3600), latest);
  }
}
