package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.transport.tls.TlsFiles;
import io.pekkoraft.tls.Certificates;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class HttpsTest {
  private static final long MAX_BODY_BYTES = 1024;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String SECRET = "d41d8cd98f00b204e9800998ecf8427e";

  @TempDir static Path directory;
  private Certificates certificates;

  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private int port;

  @BeforeAll
  void serve() {
    certificates =
        Certificates.in(
            directory.resolve("ours"),
            "--node",
            "n1=127.0.0.1",
            "--client",
            "alice",
            "--outside-client",
            "app");
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    certificates.settings("n1")
                        + certificates.clientAuthority()
                        + ", pekko-raft.http.admin-token = "
                        + SECRET)
                .withFallback(ConfigFactory.load("in-memory.conf")));
    var route = Directives.concat(new AdminRoute().route(), Directives.complete("served"));
    port =
        RaftHttp.bind(kit.system(), "127.0.0.1", 0, route, MAX_BODY_BYTES)
            .toCompletableFuture()
            .join()
            .localAddress()
            .getPort();
  }

  private static final class AdminRoute extends AdminDirectives {
    Route route() {
      return path("change", () -> adminPost(() -> complete("changed")));
    }
  }

  private static HttpClient client(SSLContext context) {
    return HttpClient.newBuilder().sslContext(context).connectTimeout(TIMEOUT).build();
  }

  private HttpResponse<String> send(
      HttpClient client, String method, String path, String... headers)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
            .timeout(TIMEOUT)
            .method(method, BodyPublishers.noBody());
    return client.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        BodyHandlers.ofString());
  }

  @Test
  @DisplayName("a client or node with a certificate of the trusted authority has access")
  void trustedCertificate() throws Exception {
    for (var name : new String[] {"alice", "n1"}) {
      var response = send(client(certificates.of(name).context()), "GET", "/kv/a");
      assertThat(response.statusCode()).isEqualTo(200);
      assertThat(response.body()).isEqualTo("served");
    }
  }

  @Test
  @DisplayName("the scheme is https when TLS is configured")
  void scheme() {
    assertThat(RaftHttp.scheme(kit.system())).isEqualTo("https");
  }

  @Test
  @DisplayName("a client without a certificate has no access, even if it trusts the server")
  void withoutCertificate() throws Exception {
    var trusting = SSLContext.getInstance("TLS");
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    try (var in = Files.newInputStream(certificates.of("alice").authority())) {
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    trust.init(store);
    trusting.init(null, trust.getTrustManagers(), null);
    assertThatThrownBy(() -> send(client(trusting), "GET", "/kv/a"))
        .isInstanceOf(IOException.class);
  }

  @Test
  @DisplayName("a client with a certificate of another authority has no access")
  void otherAuthority() throws Exception {
    var theirs = Certificates.in(directory.resolve("theirs"), "--client", "alice").of("alice");
    var trusting =
        new TlsFiles(
            theirs.certificate(), theirs.privateKey(), certificates.of("alice").authority());
    assertThatThrownBy(() -> send(client(trusting.context()), "GET", "/kv/a"))
        .isInstanceOf(IOException.class);
  }

  @Test
  @DisplayName("the certificate of an outside client gives no access")
  void outsideClient() throws Exception {
    var operator = client(Certificates.insisting(certificates.of("alice")));
    assertThat(send(operator, "GET", "/kv/a").statusCode()).isEqualTo(200);
    var outside = client(Certificates.insisting(certificates.of("app")));
    assertThatThrownBy(() -> send(outside, "GET", "/kv/a")).isInstanceOf(IOException.class);
  }

  @Test
  @DisplayName("a client without TLS has no access")
  void withoutTls() {
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/kv/a")).build();
    assertThatThrownBy(() -> HttpClient.newHttpClient().send(request, BodyHandlers.ofString()))
        .isInstanceOf(IOException.class);
  }

  @Test
  @DisplayName("a client rejects a server certificate from another authority")
  void serverOfOtherAuthority() throws Exception {
    var ours = certificates.of("alice");
    var theirs = Certificates.in(directory.resolve("fake"), "--client", "alice").of("alice");
    // The server accepts the client's certificate, so only the client can refuse the connection.
    var distrusting = new TlsFiles(ours.certificate(), ours.privateKey(), theirs.authority());
    assertThatThrownBy(() -> send(client(distrusting.context()), "GET", "/kv/a"))
        .isInstanceOf(IOException.class);
  }

  @Test
  @DisplayName("a client rejects a server certificate for another address")
  void serverOfOtherAddress() throws Exception {
    var client = client(certificates.of("alice").context());
    var byOtherName = HttpRequest.newBuilder(URI.create("https://localhost:" + port + "/")).build();
    assertThatThrownBy(() -> client.send(byOtherName, BodyHandlers.ofString()))
        .isInstanceOf(IOException.class);
  }

  @Test
  @DisplayName(
      "an admin request needs the token besides the certificate, and gets a 401 problem without it")
  void adminRequests() throws Exception {
    var client = client(certificates.of("alice").context());
    var refused = send(client, "POST", "/change");
    assertThat(refused.statusCode()).isEqualTo(401);
    assertThat(refused.headers().firstValue("WWW-Authenticate"))
        .contains("Bearer realm=\"pekko-raft\"");
    assertThat(refused.headers().firstValue("Content-Type")).contains("application/problem+json");
    assertThat(refused.body()).contains("\"status\":401").doesNotContain(SECRET);
    var wrong = send(client, "POST", "/change", "Authorization", "Bearer " + SECRET + "0");
    assertThat(wrong.statusCode()).isEqualTo(401);
    var right = send(client, "POST", "/change", "Authorization", "Bearer " + SECRET);
    assertThat(right.statusCode()).isEqualTo(200);
  }

  @Test
  @DisplayName("with TLS, the server may listen beyond loopback on any network")
  void mayListenAnywhere() {
    var settings = HttpSettings.of(kit.system().settings().config());
    assertThat(settings.requireClosed("0.0.0.0")).isSameAs(settings);
  }
}
