package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.node.http.AdminSecret;
import io.pekkoraft.internal.node.http.RaftHttp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * An HTTP client for tests, which sends requests to a port on 127.0.0.1. Unless a request has a
 * token of its own, it carries the {@link #localToken}.
 */
public final class HttpTestClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_BODY_BYTES = 1024 * 1024;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpClient client = HttpClient.newBuilder().connectTimeout(TIMEOUT).build();
  private final int port;

  public HttpTestClient(int port) {
    this.port = port;
  }

  /**
   * Serves {@code route} on a free port until the actor system terminates.
   *
   * @return a client of this server
   */
  public static HttpTestClient serve(ActorSystem<?> system, Route route) {
    var binding =
        RaftHttp.bind(system, "127.0.0.1", 0, route, MAX_BODY_BYTES).toCompletableFuture().join();
    return new HttpTestClient(binding.localAddress().getPort());
  }

  /** The admin token of the nodes that have no configured token. */
  public static String localToken() {
    try {
      return AdminSecret.readOrCreate(AdminSecret.localFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public int port() {
    return port;
  }

  public Response get(String path, String... headers) {
    return send("GET", path, BodyPublishers.noBody(), headers);
  }

  public Response put(String path, String body, String... headers) {
    return send("PUT", path, BodyPublishers.ofString(body), headers);
  }

  /**
   * Repeats a PUT while it is answered with 503 or 504, because on a busy machine a leader may lose
   * leadership. Asserts that the last response has a status from 200 to 204.
   */
  public Response putWithRetries(String path, String body, String... headers) {
    var startNanos = System.nanoTime();
    var response = put(path, body, headers);
    while (response.status() >= 503 && System.nanoTime() - startNanos < TIMEOUT.toNanos()) {
      response = put(path, body, headers);
    }
    assertThat(response.status()).describedAs(response.text()).isBetween(200, 204);
    return response;
  }

  public Response delete(String path, String... headers) {
    return send("DELETE", path, BodyPublishers.noBody(), headers);
  }

  public Response send(String method, String path, BodyPublisher body, String... headers) {
    try {
      return new Response(
          client.send(request(method, path, body, headers), BodyHandlers.ofByteArray()));
    } catch (IOException e) {
      throw new UncheckedIOException(method + " " + path + " on port " + port + " failed", e);
    } catch (InterruptedException e) {
      throw new IllegalStateException("Interrupted during " + method + " " + path, e);
    }
  }

  public CompletableFuture<Response> putAsync(String path, String body, String... headers) {
    return sendAsync(request("PUT", path, BodyPublishers.ofString(body), headers));
  }

  public CompletableFuture<Response> postAsync(String path) {
    return sendAsync(request("POST", path, BodyPublishers.noBody()));
  }

  private CompletableFuture<Response> sendAsync(HttpRequest request) {
    return client.sendAsync(request, BodyHandlers.ofByteArray()).thenApply(Response::new);
  }

  private HttpRequest request(String method, String path, BodyPublisher body, String... headers) {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .timeout(TIMEOUT)
            .method(method, body);
    if (!List.of(headers).contains("Authorization")) {
      request.header("Authorization", "Bearer " + localToken());
    }
    return headers.length == 0 ? request.build() : request.headers(headers).build();
  }

  /** The response, with assertions. */
  public record Response(HttpResponse<byte[]> response) {
    public int status() {
      return response.statusCode();
    }

    public String header(String name) {
      return response.headers().firstValue(name).orElse(null);
    }

    public String text() {
      return new String(response.body(), StandardCharsets.UTF_8);
    }

    public JsonNode json() {
      try {
        return JSON.readTree(response.body());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Asserts that the response has this status. */
    public Response is(int status) {
      assertThat(status()).describedAs(text()).isEqualTo(status);
      return this;
    }

    /**
     * Asserts that the response has this status, and that its body is a problem document (RFC 9457)
     * without a stack trace or exception name.
     */
    public Response isProblem(int status) {
      is(status);
      assertThat(header("Content-Type")).isEqualTo("application/problem+json");
      assertThat(json().get("type").textValue()).isEqualTo("about:blank");
      assertThat(json().get("title").textValue()).isNotBlank();
      assertThat(json().get("status").intValue()).isEqualTo(status);
      assertThat(json().get("detail").textValue()).isNotBlank();
      assertThat(text()).doesNotContain("\\tat ").doesNotContain("Exception");
      return this;
    }
  }
}
