package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Transfers.transferLeadership;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.SumMachine.Unhandled;
import io.pekkoraft.TestSettings;
import io.pekkoraft.protocol.RaftClientRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class RaftClientTest {
  private static final SortedSet<PeerId> PEERS = PeerId.setOf("p1", "p2", "p3");

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  private RaftSettings settings(String overrides) {
    return TestSettings.of(kit.system(), overrides);
  }

  private RaftGroup spawnGroup(String name) {
    return RaftGroup.spawn(kit.system(), name, PEERS, SumMachine::new);
  }

  @Test
  @DisplayName("a client reads its own writes with session, linearizable and follower consistency")
  void readsOwnWrites() throws Exception {
    var group = spawnGroup("client");
    var client = RaftClient.start(group);
    for (var sum = 1L; sum <= 20; sum++) {
      assertThat(await(client.propose(new Add(1)))).isEqualTo(sum);
      assertThat(await(client.read(new Get(), ReadConsistency.session()))).isEqualTo(sum);
    }
    assertThat(await(client.read(new Get()))).isEqualTo(20);
    assertThat(await(client.read(new Get(), ReadConsistency.follower()))).isEqualTo(20);
    assertThatThrownBy(() -> await(client.read(new Unhandled())))
        .hasCauseInstanceOf(RaftException.CommandFailed.class);
    assertThat(await(client.close())).isEqualTo(Done.done());
    group.stop();
  }

  @Test
  @DisplayName("each command takes effect once and in order while leaders change")
  void onceAcrossLeaders() throws Exception {
    var group = spawnGroup("leaders");
    var client = RaftClient.start(group);
    await(client.propose(new Add(1)));

    var replies = new ArrayList<CompletionStage<Long>>();
    for (var round = 0; round < 5; round++) {
      for (var i = 0; i < 400; i++) {
        replies.add(client.propose(new Add(1)));
      }
      transferLeadership(group.admin());
    }

    var sum = 1L;
    for (var reply : replies) {
      assertThat(await(reply)).isEqualTo(++sum);
    }
    assertThat(await(client.read(new Get()))).isEqualTo(1 + replies.size());
    group.stop();
  }

  @Test
  @DisplayName("commands keep their order while the leader refuses most of them as overloaded")
  void inOrderUnderOverload() throws Exception {
    var settings = settings("proposals.max-pending = 4");
    var group = RaftGroup.spawn(kit.system(), "overload", PEERS, SumMachine::new, settings);
    var client = RaftClient.start(group);

    var replies = Stream.generate(() -> client.propose(new Add(1))).limit(200).toList();

    var sum = 0L;
    for (var reply : replies) {
      assertThat(await(reply)).isEqualTo(++sum);
    }
    group.stop();
  }

  @Test
  @DisplayName(
      "when its session was evicted, a client opens a new session, and each command takes effect"
          + " once")
  void reopensEvictedSession() throws Exception {
    var settings = settings("sessions.max-sessions = 1");
    var group = RaftGroup.spawn(kit.system(), "eviction", PEERS, SumMachine::new, settings);
    var firstClient = RaftClient.start(group);
    var secondClient = RaftClient.start(group);

    // The group keeps only one session, so each client evicts the session of the other client.
    for (var i = 0; i < 5; i++) {
      await(firstClient.propose(new Add(1)));
      await(secondClient.propose(new Add(1)));
    }
    assertThat(await(firstClient.read(new Get()))).isEqualTo(10);
    group.stop();
  }

  @Test
  @DisplayName("closing the client completes its pending requests and refuses new ones")
  void closeCompletesPendingRequests() throws Exception {
    var group = spawnGroup("closing");
    var client = RaftClient.start(group);
    var pending = client.propose(new Add(1));

    var closed = client.close();
    assertThatThrownBy(() -> await(client.propose(new Add(1))))
        .hasCauseInstanceOf(IllegalStateException.class)
        .hasMessageContaining("is closed");

    assertThat(await(pending)).isEqualTo(1);
    assertThat(await(closed)).isEqualTo(Done.done());
    assertThat(await(client.close())).isEqualTo(Done.done());
    group.stop();
  }

  @Test
  @DisplayName("without a reachable peer, a request fails with NotLeader, so it has no effect")
  void noPeerReachable() {
    var client =
        RaftClient.start(
            RaftGroup.of(kit.system(), "nowhere", PEERS, settings("client.timeout = 100ms")));
    assertThatThrownBy(() -> await(client.propose(new Add(1))))
        .hasCauseInstanceOf(RaftException.NotLeader.class)
        .hasMessageContaining("The request had no effect");
    assertThatThrownBy(() -> await(client.read(new Get())))
        .hasCauseInstanceOf(RaftException.NotLeader.class);
    client.close();
  }

  @Test
  @DisplayName("an actor can send requests to the client's actor")
  void asActor() {
    var group = spawnGroup("actors");
    var client = kit.spawn(RaftClient.create(group));
    var replies = kit.<StatusReply<Long>>createTestProbe();
    client.tell(new RaftClientRequest.Propose<>(new Add(4), replies.getRef()));
    assertThat(replies.receiveMessage(Duration.ofSeconds(20)).getValue()).isEqualTo(4);
    client.tell(
        new RaftClientRequest.Read<>(new Get(), ReadConsistency.session(), replies.getRef()));
    assertThat(replies.receiveMessage(Duration.ofSeconds(20)).getValue()).isEqualTo(4);
    var closed = kit.<Done>createTestProbe();
    client.tell(new RaftClientRequest.Close(closed.getRef()));
    closed.receiveMessage(Duration.ofSeconds(20));
    closed.expectTerminated(client);
    group.stop();
  }
}
