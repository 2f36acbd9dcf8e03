package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.OutsideClients.seed;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.OutsideClients;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.internal.core.transport.tls.TlsFiles;
import io.pekkoraft.tls.Certificates;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests mutual TLS between outside clients and a node. */
@FullTier
class OutsideClientTlsTest {
  private static final String RELOAD = "\npekko-raft.limits-for-tests.tls.reload-interval = 1ms\n";

  @TempDir Path directory;
  @AutoClose private final OutsideClients clients = new OutsideClients();
  @AutoClose private OnePortNodes nodes;
  private final Address address = OnePortNodes.freeAddress();
  private Certificates certificates;

  @BeforeEach
  void createCertificates() {
    nodes = new OnePortNodes(directory, RELOAD);
    certificates = certify(directory);
  }

  private static Certificates certify(Path directory) {
    return Certificates.in(directory, "--node", "n1=n1.example.com", "--outside-client", "app");
  }

  private String clientAuthority() {
    return certificates.clientAuthority();
  }

  private void startNode(String settings) {
    var system = nodes.start("n1", address, settings);
    var id = PeerId.of("n1");
    RaftGroup.spawn(
        system, "sum", id, Map.of(id, address), SumMachine::new, RaftSettings.create(system));
  }

  private RaftClient connect(ActorSystem<?> system) {
    return RaftClient.connect(system, "sum", seed(address));
  }

  private void awaitRefusal(String settings, String... reasons) throws Exception {
    var client = connect(clients.start(settings)).withTimeout(Duration.ofMillis(100));
    awaitValue(
        () -> await(client.read(new Get()).handle((sum, failure) -> sum + " " + failure)),
        outcome -> {
          assertThat(outcome).startsWith("null");
          return List.of(reasons).stream().anyMatch(outcome::contains);
        });
    await(client.close());
  }

  /** Returns true if the node completes the handshake of a connection between nodes. */
  private boolean isAcceptedAsNode(TlsFiles files) throws Exception {
    var port = address.getPort().orElseThrow();
    try (var socket =
        (SSLSocket)
            Certificates.insisting(files)
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), port)) {
      // Before TLS 1.3, the handshake ends only after the server has checked the certificate.
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      socket.setSoTimeout(60_000);
      try {
        socket.startHandshake();
        return true;
      } catch (IOException _) {
        return false;
      }
    }
  }

  @Test
  @DisplayName(
      "only a certificate of the clients' authority admits a client, and it admits no node")
  void permissions() throws Exception {
    Certificates.in(directory, "--client", "operator");
    startNode(certificates.settings("n1") + clientAuthority());

    var client = connect(clients.start(certificates.settings("app")));
    assertThat(await(client.propose(new Add(1)))).isEqualTo(1);

    awaitRefusal("", "The node requires TLS");
    awaitRefusal(certificates.settings("operator"), "certificate");
    awaitRefusal(
        certificates.settings("app") + "\npekko-raft.tls.cluster-name = other", "not for other");

    assertThat(isAcceptedAsNode(certificates.of("n1"))).isTrue();
    assertThat(isAcceptedAsNode(certificates.of("app"))).isFalse();
    assertThat(isAcceptedAsNode(certificates.impostorOf("app"))).isFalse();
  }

  @Test
  @DisplayName("a node with TLS admits no client by default, and a client authority needs TLS")
  void closedByDefault() throws Exception {
    var onlyHttp = certificates.settings("n1") + "\npekko-raft.tls.between-nodes = off";
    assertThatThrownBy(() -> startNode(onlyHttp + clientAuthority()))
        .hasMessageContaining("a client could connect as a node");
    nodes.stop("n1");

    startNode(certificates.settings("n1"));
    awaitRefusal("", "has no pekko-raft.tls.client-authority");
    awaitRefusal(certificates.settings("n1"), "Check pekko-raft.tls");
  }

  @Test
  @DisplayName("a node refuses an authority for clients whose certificates the nodes would trust")
  void sharedAuthority() throws Exception {
    certificates.openssl(
        "req -x509 -new -key clients-ca.key -subj /CN=below -CA ca.crt -CAkey ca.key -out sub.crt");
    for (var file : List.of("ca.crt", "sub.crt")) {
      var authority = clientAuthority().replace("clients-ca.crt", file);
      assertThatThrownBy(() -> startNode(certificates.settings("n1") + authority))
          .hasMessageContaining("could act as a node or an operator");
      nodes.stop("n1");
    }
  }

  @Test
  @DisplayName("a reload that would make one authority trusted for nodes and clients is refused")
  void sharedAuthorityAfterReload() throws Exception {
    Certificates.in(directory, "--client", "operator");
    startNode(certificates.settings("n1") + clientAuthority());
    var ofNodes = Files.readString(directory.resolve("ca.crt"));
    var both = ofNodes + Files.readString(directory.resolve("clients-ca.crt"));

    Files.writeString(directory.resolve("ca.crt"), both);
    assertThat(isAcceptedAsNode(certificates.impostorOf("app"))).isFalse();
    assertThat(isAcceptedAsNode(certificates.of("n1"))).isTrue();

    Files.writeString(directory.resolve("ca.crt"), ofNodes);
    Files.writeString(directory.resolve("clients-ca.crt"), both);
    awaitRefusal(certificates.settings("operator"), "certificate");
    var client = connect(clients.start(certificates.settings("app")));
    assertThat(await(client.propose(new Add(1)))).isEqualTo(1);
  }

  @Test
  @DisplayName("a client is no node even if an intermediate authority links the two authorities")
  void linkedAuthorities() throws Exception {
    var authority = "req -x509 -new -addext basicConstraints=critical,CA:true ";
    certificates.openssl(
        authority
            + "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout mid.key -subj /CN=mid"
            + " -CA ca.crt -CAkey ca.key -out mid.crt");
    certificates.openssl(
        authority
            + "-key clients-ca.key -subj /CN=clients -CA mid.crt -CAkey mid.key -out"
            + " clients-ca.crt");
    var impostor = certificates.impostorOf("app");
    for (var issuer : List.of("clients-ca.crt", "mid.crt")) {
      Files.write(impostor.certificate(), Files.readAllBytes(directory.resolve(issuer)), APPEND);
    }
    startNode(certificates.settings("n1"));
    assertThat(isAcceptedAsNode(impostor)).as("without client-authority").isTrue();
    nodes.stop("n1");

    startNode(certificates.settings("n1") + clientAuthority());

    assertThat(isAcceptedAsNode(impostor)).isFalse();
    assertThat(isAcceptedAsNode(certificates.of("n1"))).isTrue();
  }

  @Test
  @DisplayName("both authorities and all certificates are replaced without a restart")
  void rotation() throws Exception {
    var old = Files.createDirectory(directory.resolve("old"));
    for (var file : List.of("app.crt", "app.key")) {
      Files.copy(directory.resolve(file), old.resolve(file));
    }
    startNode(certificates.settings("n1") + clientAuthority());
    var system = clients.start(certificates.settings("app") + RELOAD);
    var early = connect(system);
    await(early.propose(new Add(1)));

    var next = directory.resolve("next");
    certify(next);
    for (var file : List.of("ca.crt", "clients-ca.crt", "n1.key", "n1.crt", "app.key", "app.crt")) {
      Files.copy(next.resolve(file), directory.resolve(file), REPLACE_EXISTING);
    }

    assertThat(await(connect(system).propose(new Add(1)))).isEqualTo(2);
    assertThat(await(early.propose(new Add(1)))).isEqualTo(3);
    var retired =
        "\npekko-raft.tls { certificate = \"%s\", private-key = \"%s\" }"
            .formatted(old.resolve("app.crt"), old.resolve("app.key"));
    awaitRefusal(certificates.settings("app") + retired, "certificate");
  }
}
