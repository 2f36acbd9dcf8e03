package io.pekkoraft.internal.recovery.objectstore;

import static io.pekkoraft.Futures.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.tls.Certificates;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the HTTP requests that {@link S3Store} sends, against a stub server. The tests of the
 * archive use a real S3 server.
 */
@FullTier
class S3StoreTest {
  private final List<Boolean> checksums = new CopyOnWriteArrayList<>();
  private final Map<String, byte[]> objects = new ConcurrentHashMap<>();
  private final ExecutorService handlers = Executors.newCachedThreadPool();
  private HttpServer server;

  @BeforeEach
  void setCredentials() {
    System.setProperty("aws.accessKeyId", "test");
    System.setProperty("aws.secretAccessKey", "test");
  }

  @AfterEach
  void stop() {
    handlers.shutdownNow();
    server.stop(0);
    System.clearProperty("aws.accessKeyId");
    System.clearProperty("aws.secretAccessKey");
  }

  private static InetSocketAddress loopback() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  }

  private String serve(HttpServer unstarted, HttpHandler handler) {
    server = unstarted;
    server.setExecutor(handlers);
    server.createContext("/", handler);
    server.start();
    var scheme = server instanceof HttpsServer ? "https" : "http";
    return "s3://b?region=us-east-1&endpoint=%s://127.0.0.1:%d"
        .formatted(scheme, server.getAddress().getPort());
  }

  private ObjectStore storeWith(HttpHandler handler) throws IOException {
    return ObjectStores.at(serve(HttpServer.create(loopback(), 0), handler));
  }

  private static Iterator<Bytes> twoParts() {
    return Collections.nCopies(9, TestEvents.payload(1 << 20).bytes()).iterator();
  }

  private static void reply(HttpExchange exchange, int status, byte[] body) throws IOException {
    exchange.getRequestBody().readAllBytes();
    var hasBody = body.length > 0 && !exchange.getRequestMethod().equals("HEAD");
    exchange.sendResponseHeaders(status, hasBody ? body.length : -1);
    if (hasBody) {
      exchange.getResponseBody().write(body);
    }
    exchange.close();
  }

  private static void fail(HttpExchange exchange, int status, String code) throws IOException {
    var error = "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, code);
    reply(exchange, status, error.getBytes(UTF_8));
  }

  @Test
  @DisplayName("each upload has the Content-MD5 of its bytes, also each part of a large one")
  void contentMd5() throws Exception {
    try (var store = storeWith(this::answer)) {
      store.put("small", new byte[] {1});
      store.create("claim", new byte[] {2});
      store.put("large", twoParts());
    }

    assertThat(checksums).containsExactly(true, true, true, true);
  }

  @Test
  @DisplayName("status 409 does not mean that the object exists: the write is retried, or fails")
  void conflict() throws Exception {
    var conflicts = new AtomicInteger(2);
    HttpHandler conflicting =
        exchange -> {
          if (exchange.getRequestMethod().equals("PUT") && conflicts.getAndDecrement() > 0) {
            fail(exchange, 409, "ConditionalRequestConflict");
          } else {
            answer(exchange);
          }
        };
    try (var store = storeWith(conflicting)) {
      assertThat(store.create("frozen", new byte[] {1})).isTrue();

      conflicts.set(Integer.MAX_VALUE);
      assertThatThrownBy(() -> store.create("promoted", new byte[] {1}))
          .isInstanceOf(BackupException.class);
    }
  }

  @ParameterizedTest
  @CsvSource({"honors, true", "ignores, false", "rejects, false"})
  @DisplayName("the check finds out whether a server honors If-None-Match")
  void conditionalWrites(String behavior, boolean isHonored) throws Exception {
    HttpHandler handler =
        exchange -> {
          var isConditional = exchange.getRequestHeaders().containsKey("If-None-Match");
          if (isConditional && behavior.equals("rejects")) {
            fail(exchange, 501, "NotImplemented");
          } else if (isConditional && behavior.equals("honors") && !objects.isEmpty()) {
            fail(exchange, 412, "PreconditionFailed");
          } else {
            answer(exchange);
          }
        };
    try (var store = storeWith(handler)) {
      assertThat(store.honorsConditionalWrites("")).isEqualTo(isHonored);
    }
    assertThat(objects).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @DisplayName("after NoSuchUpload, an upload succeeds only if the stored object is its own")
  void repeatedCompletion(boolean isOwn) throws Exception {
    var token = new AtomicReference<>("of an earlier upload");
    HttpHandler handler =
        exchange -> {
          var own = exchange.getRequestHeaders().getFirst("x-amz-meta-upload");
          if (own != null && isOwn) {
            token.set(own);
          }
          var method = exchange.getRequestMethod();
          if (method.equals("POST") && exchange.getRequestURI().getQuery().contains("uploadId")) {
            fail(exchange, 404, "NoSuchUpload");
          } else if (method.equals("HEAD")) {
            exchange.getResponseHeaders().add("x-amz-meta-upload", token.get());
            reply(exchange, 200, new byte[0]);
          } else {
            answer(exchange);
          }
        };
    try (var store = storeWith(handler)) {
      if (isOwn) {
        assertThatNoException().isThrownBy(() -> store.put("large", twoParts()));
      } else {
        assertThatThrownBy(() -> store.put("large", twoParts()))
            .hasMessageContaining("NoSuchUpload");
      }
    }
  }

  @Test
  @DisplayName("an error keeps its code, also for an upload and for a request without a body")
  void errorCodes() throws Exception {
    var expectations = new AtomicInteger();
    HttpHandler expired =
        exchange -> {
          // This server would answer "100 Continue" by itself, whereas S3 answers with the error.
          if (exchange.getRequestHeaders().containsKey("Expect")) {
            expectations.incrementAndGet();
          }
          fail(exchange, 400, "ExpiredToken");
        };
    try (var store = storeWith(expired)) {
      assertThatThrownBy(() -> store.put("a", new byte[2 << 20]))
          .hasMessageContaining("ExpiredToken");
      assertThat(expectations).hasValue(0);
      assertThatThrownBy(() -> store.size("a")).hasMessageContaining("ExpiredToken");
    }
  }

  @Test
  @DisplayName("an upload over HTTPS that the server does not read ends at its timeout")
  void stalledUpload(@TempDir Path directory) throws Exception {
    var tls = Certificates.in(directory, "--node", "s3=127.0.0.1").of("s3");
    var trusted = KeyStore.getInstance("JKS");
    trusted.load(null, null);
    try (var in = Files.newInputStream(tls.authority());
        var out = Files.newOutputStream(directory.resolve("trusted"))) {
      trusted.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
      trusted.store(out, new char[0]);
    }
    var https = HttpsServer.create(loopback(), 0);
    https.setHttpsConfigurator(new HttpsConfigurator(tls.context()));
    var address = S3Address.parse(serve(https, exchange -> {}));
    System.setProperty("javax.net.ssl.trustStore", directory.resolve("trusted").toString());
    try (var store = new S3Store(address, Duration.ofMillis(500))) {
      // The object is larger than the buffers of the sockets.
      var upload = CompletableFuture.runAsync(() -> store.put("a", new byte[16 << 20]), handlers);

      assertThatThrownBy(() -> await(upload))
          .hasMessageMatching("(?s).*(ApiCallAttemptTimeout|no reply within).*");
    } finally {
      System.clearProperty("javax.net.ssl.trustStore");
    }
  }

  /** Answers like a server that ignores conditions. */
  private void answer(HttpExchange exchange) throws IOException {
    var key = exchange.getRequestURI().getPath();
    switch (exchange.getRequestMethod()) {
      case "PUT" -> {
        var content = unframed(exchange.getRequestBody().readAllBytes());
        checksums.add(md5(content).equals(exchange.getRequestHeaders().getFirst("Content-MD5")));
        objects.put(key, content);
        reply(exchange, 200, new byte[0]);
      }
      case "POST" ->
          reply(exchange, 200, "<Result><UploadId>1</UploadId></Result>".getBytes(UTF_8));
      case "DELETE" -> {
        objects.remove(key);
        reply(exchange, 204, new byte[0]);
      }
      default -> {
        if (objects.containsKey(key)) {
          reply(exchange, 200, objects.get(key));
        } else {
          fail(exchange, 404, "NoSuchKey");
        }
      }
    }
  }

  /** Over HTTP, the SDK signs the content in chunks, each after a line with its size. */
  private static byte[] unframed(byte[] body) {
    var text = new String(body, StandardCharsets.ISO_8859_1);
    var content = new ByteArrayOutputStream();
    for (var at = 0; at < body.length; ) {
      var size = Integer.parseInt(text.substring(at, text.indexOf(';', at)), 16);
      at = text.indexOf('\n', at) + 1;
      content.write(body, at, size);
      at += size + 2;
    }
    return content.toByteArray();
  }

  private static String md5(byte[] content) throws IOException {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IOException(e);
    }
  }
}
