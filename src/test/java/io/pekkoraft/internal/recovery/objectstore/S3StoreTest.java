package io.pekkoraft.internal.recovery.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.pekkoraft.internal.store.TestEvents;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the HTTP requests that {@link S3Store} sends, against a stub server. The tests of the
 * archive use a real S3 server.
 */
class S3StoreTest {
  private final List<Boolean> checksums = new CopyOnWriteArrayList<>();

  @Test
  @DisplayName("each upload has the Content-MD5 of its bytes, also each part of a large one")
  void contentMd5() throws Exception {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::answer);
    server.start();
    System.setProperty("aws.accessKeyId", "test");
    System.setProperty("aws.secretAccessKey", "test");
    var location =
        "s3://b?region=us-east-1&endpoint=http://127.0.0.1:" + server.getAddress().getPort();
    try (var store = ObjectStore.at(location)) {
      store.put("small", new byte[] {1});
      store.create("claim", new byte[] {2});
      store.put("large", Collections.nCopies(9, TestEvents.payload(1 << 20).bytes()).iterator());
    } finally {
      server.stop(0);
      System.clearProperty("aws.accessKeyId");
      System.clearProperty("aws.secretAccessKey");
    }

    assertThat(checksums).containsExactly(true, true, true, true);
  }

  private void answer(HttpExchange exchange) throws IOException {
    var content = exchange.getRequestBody().readAllBytes();
    var method = exchange.getRequestMethod();
    if (method.equals("PUT")) {
      checksums.add(
          md5(unframed(content)).equals(exchange.getRequestHeaders().getFirst("Content-MD5")));
    }
    var body =
        switch (method) {
          case "POST" -> "<Result><UploadId>1</UploadId></Result>";
          case "GET" -> "<Error><Code>NoSuchKey</Code></Error>";
          default -> "";
        };
    exchange.sendResponseHeaders(
        method.matches("GET|HEAD") ? 404 : 200, body.isEmpty() ? -1 : body.length());
    exchange.getResponseBody().write(body.getBytes(UTF_8));
    exchange.close();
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
