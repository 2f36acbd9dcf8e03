package io.pekkoraft.internal.core.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.tls.Certificates;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@FullTier
class TlsFilesTest {
  @TempDir static Path directory;
  private static Certificates certificates;

  @BeforeAll
  static void issue() {
    certificates = Certificates.in(directory, "--node", "n1=127.0.0.1");
  }

  private static String text(String name) throws IOException {
    return Files.readString(directory.resolve(name));
  }

  static Stream<Named<String>> savedForms() throws IOException {
    var key = text("n1.key");
    var own = text("n1.crt");
    var authority = text("ca.crt");
    var all = key + own + authority;
    return Stream.of(
        Named.of("the key first", all),
        Named.of("the key last", own + authority + key),
        Named.of("the authority first", authority + own + key),
        Named.of("a byte order mark", "\uFEFF" + all),
        Named.of("Windows line endings", all.replace("\n", "\r\n")),
        Named.of("indented", all.indent(4)),
        Named.of("trailing spaces", all.replace("\n", " \n")),
        Named.of("joined without line breaks", key.strip() + own.strip() + authority.strip()),
        Named.of("comments", "friendlyName: Zoë\n" + key + "subject=n1\n" + own + authority + "#"));
  }

  @ParameterizedTest
  @MethodSource("savedForms")
  @DisplayName("one file may hold the key and the certificates, however it was saved")
  void readsSavedForm(String content) throws Exception {
    var file = Files.writeString(directory.resolve("all.pem"), content);
    assertThat(presentedBy(new TlsFiles(file, file, file)))
        .isEqualTo(presentedBy(certificates.of("n1")));
  }

  @Test
  @DisplayName("an RSA-PSS key works")
  void readsPssKey() throws Exception {
    certificates.openssl(
        "req -x509 -newkey rsa-pss -nodes -subj /CN=pss -keyout pss.key -out pss.crt");
    assertThat(presentedBy(certificates.of("pss")).getSubjectX500Principal().getName())
        .isEqualTo("CN=pss");
  }

  @Test
  @DisplayName("the error for a file in UTF-16 names the encoding")
  void namesEncoding() throws IOException {
    var n1 = certificates.of("n1");
    var key =
        Files.writeString(directory.resolve("wide.key"), text("n1.key"), StandardCharsets.UTF_16);
    assertThatThrownBy(new TlsFiles(n1.certificate(), key, n1.authority())::context)
        .hasMessageContainingAll("wide.key", "UTF-8");
  }

  /** Returns the certificate with which a server answers the first message of a handshake. */
  private static X509Certificate presentedBy(TlsFiles files) throws IOException {
    var context = files.context();
    var client = context.createSSLEngine();
    client.setUseClientMode(true);
    var server = context.createSSLEngine();
    server.setUseClientMode(false);
    var hello = ByteBuffer.allocate(1 << 16);
    client.wrap(ByteBuffer.allocate(0), hello);
    server.unwrap(hello.flip(), ByteBuffer.allocate(1 << 16));
    server.getDelegatedTask().run();
    return (X509Certificate) server.getHandshakeSession().getLocalCertificates()[0];
  }
}
