package io.pekkoraft.internal.core.transport.tls;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.tls.ArteryTls;
import io.pekkoraft.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class TlsSettingsTest {
  @TempDir Path directory;

  private static Config configWith(String text) {
    return ConfigFactory.parseString(text).withFallback(ConfigFactory.load());
  }

  @Test
  @DisplayName("without files nothing is encrypted, and remoting is unchanged")
  void withoutFiles() {
    var config = configWith("");
    assertThat(TlsSettings.of(config)).isEmpty();
    assertThat(ArteryTls.configure(config)).isSameAs(config);
  }

  @Test
  @DisplayName("settings that name only some of the files are rejected")
  void incompleteSettings() {
    assertThatThrownBy(() -> TlsSettings.of(configWith("pekko-raft.tls.certificate = a.crt")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("private-key")
        .hasMessageContaining("authority");
  }

  @Test
  @DisplayName("settings that name a file that does not exist are rejected")
  void missingFile() {
    assertThatThrownBy(() ->
            TlsSettings.of(
                configWith("pekko-raft.tls { certificate = a, private-key = b, authority = c }")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("pekko-raft.tls.certificate");
  }

  @Test
  @DisplayName("with files, remoting uses TLS unless between-nodes is off")
  void remotingUsesTls() {
    var certificates = Certificates.in(directory, "--node", "n1=127.0.0.1");
    var on = ArteryTls.configure(configWith(certificates.settings("n1")));
    assertThat(on.getString("pekko.remote.artery.transport")).isEqualTo("tls-tcp");

    var off = configWith(certificates.settings("n1") + ", pekko-raft.tls.between-nodes = off");
    assertThat(ArteryTls.configure(off)).isSameAs(off);
  }

  @Test
  @DisplayName(
      "certificates are read again periodically; the previous ones stay in use if they can't"
          + " be read")
  void reloads() throws Exception {
    var old = Certificates.in(directory, "--days", "10", "--node", "old=127.0.0.1").of("old");
    var renewed = Certificates.in(directory, "--days", "20", "--node", "new=127.0.0.1").of("new");
    var now = new AtomicLong();
    var contexts = new TlsContexts(old::load, Duration.ofNanos(100), now::get);
    var oldExpiry = contexts.expiry();

    Files.copy(renewed.certificate(), old.certificate(), REPLACE_EXISTING);
    now.set(100);
    assertThat(contexts.expiry()).as("with only one file replaced").isEqualTo(oldExpiry);

    Files.copy(renewed.privateKey(), old.privateKey(), REPLACE_EXISTING);
    now.set(199);
    assertThat(contexts.expiry()).isEqualTo(oldExpiry);
    now.set(200);
    assertThat(Duration.between(oldExpiry, contexts.expiry()).toDays()).isEqualTo(10);
  }

  @Test
  @DisplayName("a certificate that outlives its authority expires with the authority")
  void expiresWithAuthority() {
    var files = Certificates.in(directory, "--days", "9000", "--node", "n1=127.0.0.1").of("n1");
    assertThat(Duration.between(Instant.now(), files.load().expiry()).toDays()).isEqualTo(3649);
  }

  @Test
  @DisplayName("the error for an invalid file names the file but not its content")
  void invalidFiles() throws IOException {
    Certificates.in(directory, "--node", "n1=127.0.0.1");
    var good = Certificates.in(directory.resolve("other"), "--node", "n1=127.0.0.1").of("n1");
    var swapped = new TlsFiles(good.privateKey(), good.certificate(), good.authority());
    assertThatThrownBy(swapped::context)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(good.privateKey() + " is not a valid file of PEM certificates")
        .hasMessageNotContaining(Files.readAllLines(good.privateKey()).get(1));
    var noKey = new TlsFiles(good.certificate(), good.authority(), good.authority());
    assertThatThrownBy(noKey::context)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(good.authority() + " contains no PEM private key")
        .hasMessageNotContaining(Files.readAllLines(good.authority()).get(1));
  }

  @Test
  @DisplayName("a private key that belongs to another certificate is rejected")
  void wrongKey() {
    var certificates =
        Certificates.in(directory, "--node", "n1=127.0.0.1", "--node", "n2=127.0.0.1");
    var n1 = certificates.of("n1");
    var mixed = new TlsFiles(n1.certificate(), certificates.of("n2").privateKey(), n1.authority());
    assertThatThrownBy(mixed::context)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("n2.key does not belong to " + n1.certificate());
  }

  @Test
  @DisplayName("a key with a password is rejected, and the error has the command that converts it")
  void keyWithPassword() {
    var certificates = Certificates.in(directory, "--node", "n1=127.0.0.1");
    certificates.openssl("pkcs8 -topk8 -in n1.key -out locked.key -passout pass:secret");
    var n1 = certificates.of("n1");
    var key = directory.resolve("locked.key");
    assertThatThrownBy(new TlsFiles(n1.certificate(), key, n1.authority())::context)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(key + " contains no PEM private key")
        .hasMessageContaining("openssl pkcs8");
  }
}
