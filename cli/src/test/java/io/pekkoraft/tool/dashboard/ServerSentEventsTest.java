package io.pekkoraft.tool.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class ServerSentEventsTest {
  @AutoClose("shutdownTestKit")
  private static ActorTestKit kit;

  @BeforeAll
  static void start() {
    kit = ActorTestKit.create();
  }

  @Test
  @DisplayName("the stream ends for a client that has stopped reading, and continues for others")
  void stalled() {
    var timeout = Duration.ofMillis(200);
    var readingClient =
        ServerSentEvents.live(Source.<ServerSentEvent>queue(4), timeout)
            .toMat(Sink.ignore(), Keep.left())
            .run(kit.system());
    var stalledClient =
        ServerSentEvents.live(Source.<ServerSentEvent>queue(4), timeout)
            .toMat(Sink.queue(), Keep.left()) // Buffers some events, and then reads no more.
            .run(kit.system());
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(20),
            () -> {
              readingClient.offer(ServerSentEvent.create("x"));
              stalledClient.offer(ServerSentEvent.create("x"));
              assertThat(stalledClient.isCompleted()).isTrue();
              return null;
            });
    assertThat(readingClient.isCompleted()).isFalse();
  }
}
