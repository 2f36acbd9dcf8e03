package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.HttpTestClient.Response;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.CommandRefused.Reason;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.TestSettings;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.demo.KeyValue;
import io.pekkoraft.tool.demo.KeyValueRoute;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/**
 * Tests the responses of the HTTP routes when the Raft group cannot serve a request, for example
 * because it has no leader.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(60)
@FullTier
class UnavailableGroupHttpTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create("kv-unavailable", ConfigFactory.load("in-memory.conf"));

  private volatile CompletionStage<HttpResponse> outcome;
  private HttpTestClient http;

  @BeforeAll
  void serve() {
    http =
        HttpTestClient.serve(
            kit.system(), Directives.put(() -> Directives.completeWithFuture(outcome)));
  }

  private Response putFailingWith(Throwable failure) {
    outcome = CompletableFuture.failedStage(failure);
    return http.put("/kv/k", "x");
  }

  @Test
  @DisplayName("a request whose outcome is unknown is answered with 504 and no Retry-After")
  void outcomeUnknown() {
    var unknown = putFailingWith(new OutcomeUnknown("late")).isProblem(504);
    assertThat(unknown.header("Retry-After")).isNull();
  }

  @Test
  @DisplayName("an internal error is answered with 500, and its details appear only in the log")
  void internalError() {
    var secret = new ArithmeticException("secret");
    var failures =
        List.of(
            new CommandFailed("secret", secret),
            new CommandRefused(Reason.NOT_SERIALIZABLE, "secret", secret),
            secret);

    var log = new ListAppender<ILoggingEvent>();
    log.start();
    var logger = (Logger) LoggerFactory.getLogger("io.pekkoraft.internal.node.http.ProblemHandler");

    logger.addAppender(log);
    try {
      for (var failure : failures) {
        assertThat(putFailingWith(failure).isProblem(500).text()).doesNotContain("secret");
      }
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list).hasSize(3).allMatch(event -> event.getThrowableProxy() != null);
  }

  @Test
  @DisplayName(
      "without a leader, reads and writes are answered with 503; after the group has stopped, all"
          + " requests are answered with 503")
  void noLeader() {
    var peers = PeerId.setOf("p1", "p2", "p3");
    var settings =
        TestSettings.of(
            kit.system(), "election-timeout { min = 1h, max = 2h }, client.timeout = 30s");
    var group = RaftGroup.spawn(kit.system(), "leaderless", peers, KeyValue::new, settings);
    var impatient =
        RaftGroup.of(
            kit.system(),
            "leaderless",
            peers,
            TestSettings.of(kit.system(), "client { timeout = 100ms, start-timeout = 1ms }"));
    var client =
        HttpTestClient.serve(
            kit.system(),
            Directives.concat(
                KeyValueRoute.of(impatient), RaftRoutes.of(group, group.admin()::spawnPeer)));
    kit.createTestProbe()
        .awaitAssert(() ->
            assertThat(group.admin().status(PeerId.of("p1")).toCompletableFuture().join())
                .isPresent());
    for (var response : new Response[] {client.put("/kv/k", "x"), client.get("/kv/k")}) {
      assertThat(response.isProblem(503).header("Retry-After")).isEqualTo("1");
      assertThat(response.text()).as("not a timeout of the server").contains("No leader accepted");
    }
    var status = client.get("/raft/status").is(200).json();
    assertThat(status.get("role").textValue()).isEqualTo("FOLLOWER");
    assertThat(status.get("leader").isNull()).isTrue();
    assertThat(status.get("votedFor").isNull()).isTrue();

    group.stop().toCompletableFuture().join();
    assertThat(client.get("/raft/status").isProblem(503).header("Retry-After")).isEqualTo("1");
    assertThat(client.get("/raft/status?peer=p1").isProblem(503).header("Retry-After"))
        .isEqualTo("1");
    client.put("/kv/k", "x").isProblem(503);
  }
}
