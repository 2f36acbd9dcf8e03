package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.StallingMetrics;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class StalledDiskTest {
  private static final int GROUPS = 5;

  @TempDir Path directory;

  @Test
  @DisplayName("while a disk stalls, writes wait and no peer fails; then all writes take effect")
  void writesWait() throws Exception {
    // The call-timeout of Pekko's circuit breaker is much shorter than the stall, so the test
    // fails if that timeout applies to the journal's writes.
    var config =
        ConfigFactory.parseString(
                """
                pekko-raft { data-dir = "%s", limits-for-tests.wal.metrics = "%s" }
                pekko-raft.leadership.disk-timeout = 1s
                pekko-raft.client.timeout = 60s
                pekko.persistence.journal-plugin-fallback.circuit-breaker.call-timeout = 200ms
                """
                    .formatted(directory, StallingMetrics.class.getName()))
            .withFallback(ConfigFactory.load("long-timeouts.conf"));
    var kit = ActorTestKit.create("stall", config);
    try {
      var events = new LinkedBlockingQueue<RaftEvent>();
      var groups = new ArrayList<RaftGroup>();
      for (var i = 0; i < GROUPS; i++) {
        groups.add(RaftGroup.spawn(kit.system(), "g" + i, PeerId.setOf("p1"), SumMachine::new));
        assertThat(await(groups.get(i).propose(new Add(1)))).isEqualTo(1);
      }
      kit.system()
          .eventStream()
          .tell(
              new EventStream.Subscribe<>(
                  RaftEvent.class,
                  kit.spawn(
                      Behaviors.receiveMessage(event -> {
                        events.add(event);
                        return Behaviors.same();
                      }))));

      StallingMetrics.beginStall();
      var proposals = groups.stream().map(group -> group.propose(new Add(2))).toList();
      for (var stalled = 0; stalled < GROUPS; ) {
        var event = events.poll(60, TimeUnit.SECONDS);
        assertThat(event)
            .as("event within 60 s")
            .isNotNull()
            .isNotInstanceOf(RaftEvent.PeerFailed.class);
        stalled += event instanceof RaftEvent.DiskStalled ? 1 : 0;
      }
      StallingMetrics.endStall();

      for (var i = 0; i < GROUPS; i++) {
        // The proposal may fail, because its leader may have stepped down. A read before the
        // proposal has completed could miss the command.
        await(proposals.get(i).handle((sum, failure) -> sum));
        assertThat(await(groups.get(i).read(new Get()))).isEqualTo(3);
      }
      assertThat(events).noneMatch(RaftEvent.PeerFailed.class::isInstance);
    } finally {
      StallingMetrics.endStall();
      kit.shutdownTestKit();
    }
  }
}
