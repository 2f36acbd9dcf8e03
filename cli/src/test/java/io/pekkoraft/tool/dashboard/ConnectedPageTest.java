package io.pekkoraft.tool.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.tool.dashboard.GroupObserver.ConnectedPage;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.apache.pekko.stream.javadsl.AsPublisher;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ConnectedPageTest {
  /** Turns off the subscription timeout, so that a page may begin to read at any time. */
  private static final String NO_SUBSCRIPTION_TIMEOUT =
      "pekko.stream.materializer.subscription-timeout.mode = noop";

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          "page",
          ConfigFactory.parseString(NO_SUBSCRIPTION_TIMEOUT)
              .withFallback(ConfigFactory.load("in-memory.conf")));

  @Test
  @DisplayName(
      "updates that exceed the buffer of a slow page are dropped, and the page is told how many")
  void slowPage() {
    // Given: a page that does not read yet, with a buffer for two updates.
    var stream =
        Source.<List<ServerSentEvent>>queue(2)
            .toMat(Sink.asPublisher(AsPublisher.WITHOUT_FANOUT), Keep.both())
            .run(kit.system());
    var page = new ConnectedPage(stream.first());
    for (var i = 0; i < 5; i++) {
      assertThat(page.tell(event(i))).isTrue();
    }

    // When: the page has read the two buffered updates, and another update follows.
    var reader = Source.fromPublisher(stream.second()).runWith(Sink.queue(), kit.system());
    assertThat(next(reader)).containsExactly(event(0));
    assertThat(next(reader)).containsExactly(event(1));
    page.tell(event(5));

    // Then: the page first receives the number of dropped updates.
    assertThat(next(reader)).containsExactly(DashboardMessages.lost(3), event(5));
  }

  @Test
  @DisplayName("after a page has disconnected, sending an update to it returns false")
  void disconnected() {
    var queue = Source.<List<ServerSentEvent>>queue(2).to(Sink.cancelled()).run(kit.system());
    var page = new ConnectedPage(queue);
    kit.createTestProbe()
        .awaitAssert(() -> {
          assertThat(page.tell(event(0))).isFalse();
          return true;
        });
  }

  private static ServerSentEvent event(int number) {
    return ServerSentEvent.create("event " + number);
  }

  private static List<ServerSentEvent> next(SinkQueueWithCancel<List<ServerSentEvent>> reader) {
    return reader.pull().toCompletableFuture().join().orElseThrow();
  }
}
