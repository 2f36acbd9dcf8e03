package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.RaftStatus.Role;
import io.pekkoraft.tool.demo.HttpTestClient.Response;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restarts the key-value demo's peers one after the other, under load. The election timeout is
 * long, so that a request that has to wait for it stands out by its latency.
 */
@FullTier
class RollingRestartTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);
  private static final int CLIENTS = 16;
  private static final int REQUESTS_BETWEEN_RESTARTS = 300;
  private static final Pattern ROLE = Pattern.compile("\"role\":\"(\\w+)\"");

  @TempDir private Path data;

  private final ConcurrentLinkedQueue<TimedResponse> responses = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean stopped = new AtomicBoolean();
  private volatile CountDownLatch remainingRequests = new CountDownLatch(REQUESTS_BETWEEN_RESTARTS);

  private record TimedResponse(int status, Duration latency) {}

  @Test
  @DisplayName(
      "in a rolling restart under load every request is answered without waiting for an election"
          + " timeout")
  void rollingRestart() throws Exception {
    try (var demo =
        DemoProcess.start(
            data,
            0,
            "-Dpekko-raft.election-timeout.min=" + ELECTION_TIMEOUT.toMillis() + "ms",
            "-Dpekko-raft.election-timeout.max=" + ELECTION_TIMEOUT.toMillis() * 2 + "ms",
            "-Dpekko-raft.leadership.disk-timeout=10s",
            "-Dpekko-raft.client.timeout=20s")) {
      var http = demo.http();
      http.putWithRetries("/kv/first", "x");
      var earlierRoleChanges = reportedRoles(http).size();
      var termBefore = http.get("/raft/status").json().get("term").longValue();
      var clients = IntStream.range(0, CLIENTS).mapToObj(i -> runClient(http, i, 0)).toList();
      var leaderRestarts = 0;
      for (var peer : List.of("p1", "p2", "p3")) {
        awaitRequests();
        var leader = http.get("/raft/status").json().get("leader").textValue();
        leaderRestarts += leader.equals(peer) ? 1 : 0;
        http.send("POST", "/demo/peers/" + peer + "/restart", BodyPublishers.noBody()).is(204);
      }
      awaitRequests();
      stopped.set(true);
      clients.forEach(client -> client.orTimeout(60, TimeUnit.SECONDS).join());

      assertThat(responses).allMatch(response -> response.status() / 100 == 2);
      assertThat(responses)
          .allMatch(response -> response.latency().compareTo(ELECTION_TIMEOUT) < 0);
      assertThat(leaderRestarts).isPositive();
      assertThat(http.get("/raft/status").json().get("term").longValue())
          .isEqualTo(termBefore + leaderRestarts);
      var roles = reportedRoles(http);
      assertThat(roles.subList(earlierRoleChanges, roles.size()))
          .contains(Role.LEADER.name())
          .doesNotContain(Role.PRE_CANDIDATE.name());
    }
  }

  private static List<String> reportedRoles(HttpTestClient http) throws Exception {
    var events = URI.create("http://127.0.0.1:" + http.port() + "/raft/events");
    var response =
        HttpClient.newHttpClient()
            .send(HttpRequest.newBuilder(events).build(), BodyHandlers.ofLines());
    try (var lines = response.body()) {
      // The stream sends the past events first. The first frame marks their end.
      return lines
          .takeWhile(line -> !line.equals("event:frame"))
          .map(ROLE::matcher)
          .filter(Matcher::find)
          .map(role -> role.group(1))
          .toList();
    }
  }

  private void awaitRequests() throws InterruptedException {
    remainingRequests = new CountDownLatch(REQUESTS_BETWEEN_RESTARTS);
    assertThat(remainingRequests.await(60, TimeUnit.SECONDS))
        .as("%d requests are answered within 60 s", REQUESTS_BETWEEN_RESTARTS)
        .isTrue();
  }

  private CompletableFuture<Void> runClient(HttpTestClient http, int client, int keyNumber) {
    if (stopped.get()) {
      return CompletableFuture.completedFuture(null);
    }
    var path = "/kv/client-" + client + "-" + keyNumber;
    return recordWithLatency(http.putAsync(path, path))
        .thenCompose(put -> recordWithLatency(http.getAsync(path + "?read=follower")))
        .thenCompose(get -> recordWithLatency(http.getAsync(path)))
        .thenCompose(get -> runClient(http, client, keyNumber + 1));
  }

  private CompletableFuture<Response> recordWithLatency(CompletableFuture<Response> response) {
    var startNanos = System.nanoTime();
    return response.thenApply(
        received -> {
          responses.add(
              new TimedResponse(
                  received.status(), Duration.ofNanos(System.nanoTime() - startNanos)));
          remainingRequests.countDown();
          return received;
        });
  }
}
