package io.pekkoraft.tool.dashboard;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.cluster.placement.driver.InternalGroups;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.tool.demo.KeyValue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class GroupObserverTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  private final ActorSystem<?> system = kit.system();
  private final ActorRef<GroupObserver.Message> observer =
      kit.spawn(GroupObserver.create(setup(), labels()));

  private Dashboard.Setup setup() {
    var raft = PeerSettings.create(system);
    return new Dashboard.Setup(
        InternalGroups.located(system, "kv", RaftSettings.create(system)),
        false,
        raft,
        DashboardSettings.DEFAULT);
  }

  private EntryLabels labels() {
    return new EntryLabels(SerializationExtension.get(system), command -> Optional.empty());
  }

  private SinkQueueWithCancel<List<ServerSentEvent>> openPage() {
    var stream =
        Source.<List<ServerSentEvent>>queue(64).toMat(Sink.queue(), Keep.both()).run(system);
    observer.tell(new GroupObserver.ConnectPage(stream.first(), Optional.empty()));
    return stream.second();
  }

  private static List<ServerSentEvent> next(SinkQueueWithCancel<List<ServerSentEvent>> page)
      throws Exception {
    return await(page.pull()).orElseThrow();
  }

  private static void awaitTerm(SinkQueueWithCancel<List<ServerSentEvent>> page, int term)
      throws Exception {
    while (next(page).stream().noneMatch(event -> event.getData().contains("in term " + term))) {
      // Skips other updates.
    }
  }

  private void publishEventInTerm(int term) {
    var event = new RaftEvent.QuorumRegained("kv", P1, Term.of(term), P1, Duration.ZERO);
    system.eventStream().tell(new EventStream.Publish<>(event));
  }

  @Test
  @DisplayName("a new page gets all events that are kept, even if they exceed its buffer")
  void pastEvents() throws Exception {
    // Given: the observer has kept more than 100 events. A first page has received each of them.
    var page = openPage();
    next(page); // Skips the hello message.
    var firstEvent = page.pull().toCompletableFuture();
    kit.createTestProbe()
        .awaitAssert(() -> {
          publishEventInTerm(1); // The observer may not have subscribed to the events yet.
          return assertThat(firstEvent).isDone();
        });
    for (var term = 2; term <= 101; term++) {
      publishEventInTerm(term);
      awaitTerm(page, term); // One at a time, because the page has a small buffer.
    }

    // When: a second page connects.
    var secondPage = openPage();

    // Then: its first update contains all these events.
    assertThat(next(secondPage)).hasSizeGreaterThan(100);
  }

  @Test
  @DisplayName("a replica that has moved to another node is no longer shown")
  void movedReplica() throws Exception {
    var group = RaftGroup.spawn(system, "kv", PeerId.setOf("p1", "p2"), KeyValue::new);
    var page = openPage();
    awaitPeers(page, 2);
    group.admin().stopPeer(P2); // A move also stops the peer on this node.
    awaitPeers(page, 1);
  }

  private static void awaitPeers(SinkQueueWithCancel<List<ServerSentEvent>> page, int count)
      throws Exception {
    for (; ; ) {
      for (var event : next(page)) {
        if (event.getEventType().equals(Optional.of("frame"))
            && new ObjectMapper().readTree(event.getData()).get("peers").size() == count) {
          return;
        }
      }
    }
  }
}
