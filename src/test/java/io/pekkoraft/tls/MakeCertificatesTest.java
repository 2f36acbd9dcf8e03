package io.pekkoraft.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the script {@code tools/make-certificates}. */
@FullTier
class MakeCertificatesTest {
  @TempDir Path directory;

  private static X509Certificate certificate(Path file) throws Exception {
    try (var in = Files.newInputStream(file)) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  @Test
  @DisplayName("a node's certificate names the node and the cluster, and the authority signs it")
  void nodeCertificate() throws Exception {
    Certificates.in(directory, "--node", "n1=10.0.0.1,n1.example.com", "--client", "alice");
    var node = certificate(directory.resolve("n1.crt"));
    assertThat(node.getSubjectAlternativeNames())
        .extracting(name -> name.get(1))
        .isEqualTo(List.of("pekko-raft", "n1", "10.0.0.1", "n1.example.com"));
    node.verify(certificate(directory.resolve("ca.crt")).getPublicKey());
  }

  @Test
  @DisplayName("a client's certificate names only the client, and the authority signs it")
  void clientCertificate() throws Exception {
    Certificates.in(directory, "--node", "n1=10.0.0.1,n1.example.com", "--client", "alice");
    var client = certificate(directory.resolve("alice.crt"));
    assertThat(client.getSubjectAlternativeNames()).isNull();
    assertThat(client.getSubjectX500Principal().getName()).isEqualTo("CN=client-alice");
    client.verify(certificate(directory.resolve("ca.crt")).getPublicKey());
  }

  @Test
  @DisplayName("an outside client's certificate is signed by a second authority")
  void outsideClient() throws Exception {
    Certificates.in(directory, "--outside-client", "app");
    var client = certificate(directory.resolve("app.crt"));
    client.verify(certificate(directory.resolve("clients-ca.crt")).getPublicKey());
    assertThat(client.getIssuerX500Principal())
        .isNotEqualTo(certificate(directory.resolve("ca.crt")).getSubjectX500Principal());
  }

  @Test
  @DisplayName("only the owner can read the keys")
  void permissions() throws IOException {
    Certificates.in(directory, "--node", "n1=127.0.0.1");
    for (var key : List.of("ca.key", "n1.key")) {
      assertThat(
              PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve(key))))
          .isEqualTo("rw-------");
    }
  }

  @Test
  @DisplayName("an existing certificate is not overwritten")
  void keepsFiles() throws Exception {
    Certificates.in(directory, "--node", "n1=127.0.0.1");
    var before = Files.readString(directory.resolve("n1.crt"));

    var again = Certificates.run(directory, "--node", "n2=127.0.0.1", "--node", "n1=127.0.0.1");
    assertThat(again.exitCode()).isEqualTo(1);
    assertThat(again.output()).contains("n1.crt already exists");
    assertThat(directory.resolve("n2.crt")).doesNotExist();
    assertThat(Files.readString(directory.resolve("n1.crt"))).isEqualTo(before);
  }

  @Test
  @DisplayName("a node can be added with the existing authority")
  void addsNode() throws Exception {
    Certificates.in(directory, "--node", "n1=127.0.0.1");
    Certificates.in(directory, "--node", "n2=127.0.0.1");
    certificate(directory.resolve("n2.crt"))
        .verify(certificate(directory.resolve("ca.crt")).getPublicKey());
  }

  @ParameterizedTest
  @DisplayName("invalid arguments are rejected before a file is created")
  @ValueSource(
      strings = {
        "",
        "--node n1",
        "--node n1=",
        "--node ../n1=127.0.0.1",
        "--node ca=127.0.0.1",
        "--node pekko-raft=127.0.0.1",
        "--client pekko-raft",
        "--client client-x",
        "--outside-client clients-ca",
        "--days 0 --client x",
        "--nod n1=127.0.0.1",
        "--client x --client x",
        "--node n1=1.2.3.4;x"
      })
  void rejectsInvalidArguments(String options) {
    var outputDirectory = directory.resolve("made");
    var run =
        Certificates.run(outputDirectory, options.isEmpty() ? new String[0] : options.split(" "));
    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.output()).startsWith("make-certificates: ");
    assertThat(outputDirectory).doesNotExist();
  }
}
