package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.callbackThread;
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
import io.pekkoraft.Transfers;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.raft.wal.WalException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class RaftGroupTest {
  private static final Set<PeerId> PEERS = PeerId.setOf("p1", "p2", "p3");
  private static final PeerId UNKNOWN = PeerId.of("unknown");

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  private RaftGroup spawn(String name) {
    return RaftGroup.spawn(kit.system(), name, PEERS, SumMachine::new);
  }

  private RaftSettings settings(String overrides) {
    return TestSettings.of(kit.system(), overrides);
  }

  /** A client for requests that must fail, so that no other request gets its short timeout. */
  private RaftGroup impatient(String name) {
    return RaftGroup.of(
        kit.system(), name, PEERS, settings("client { timeout = 100ms, start-timeout = 1ms }"));
  }

  @Test
  @DisplayName("commands and reads return the results and errors of the state machine")
  void proposeAndRead() throws Exception {
    var group = spawn("adding");
    assertThat(await(group.propose(new Add(2)))).isEqualTo(2);
    assertThat(await(group.propose(new Add(3)))).isEqualTo(5);
    assertThat(await(group.read(new Get()))).isEqualTo(5);
    assertThatThrownBy(() -> await(group.read(new Unhandled())))
        .hasCauseInstanceOf(RaftException.CommandFailed.class);
    await(group.stop());
  }

  @Test
  @DisplayName("an unknown peer has no status and no log, can't lead, and can't be stopped")
  void unknownPeer() throws Exception {
    var group = spawn("unknown-peer");
    var admin = group.admin();
    await(group.propose(new Add(1)));

    assertThat(await(admin.status()).keySet()).isEqualTo(PEERS);
    assertThat(await(admin.status(UNKNOWN))).isEmpty();
    assertThat(
            await(
                GroupPeers.inspect(kit.system(), admin.name(), UNKNOWN, 1, Duration.ofSeconds(20))))
        .isEmpty();
    assertThatThrownBy(() -> await(admin.transferLeadership(UNKNOWN)))
        .hasCauseInstanceOf(RaftException.ChangeRefused.class);
    assertThatThrownBy(() -> admin.stopPeer(UNKNOWN)).isInstanceOf(IllegalArgumentException.class);
    await(group.stop());
  }

  @Test
  @DisplayName(
      "a running group can't be spawned again; a stopped one takes no requests and starts no peer")
  void runningAndStopped() throws Exception {
    var group = spawn("ended");
    await(group.propose(new Add(1)));
    assertThatThrownBy(() -> spawn("ended"))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("already running");

    await(group.stop());

    for (var client : List.of(impatient("ended"), impatient("ended").withDirectCallbacks())) {
      assertThatThrownBy(() -> await(client.propose(new Add(1))))
          .hasCauseInstanceOf(RaftException.class);
    }
    assertThatThrownBy(() -> await(group.admin().startPeer(PeerId.of("p1"))))
        .hasCauseInstanceOf(RaftException.ChangeRefused.class)
        .hasMessageContaining("were stopped by RaftGroup.stop");
  }

  @Test
  @DisplayName("the first event that a new group publishes is GroupJoined")
  void publishesGroupJoinedFirst() throws Exception {
    // A separate actor system, because the groups of other tests publish events too.
    var ownKit = ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));
    try {
      var system = ownKit.system();
      var events = ownKit.createTestProbe(RaftEvent.class);
      system.eventStream().tell(new EventStream.Subscribe<>(RaftEvent.class, events.getRef()));

      var group = RaftGroup.spawn(system, "events", PEERS, SumMachine::new);
      await(group.propose(new Add(1)));

      assertThat(events.receiveMessage()).isInstanceOf(RaftEvent.GroupJoined.class);
    } finally {
      ownKit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName(
      "linearizable, lease, follower, stale and at-least reads return the result of the query")
  void consistencies() throws Exception {
    var group = spawn("consistencies");
    await(group.propose(new Add(2)));
    var written = await(group.admin().leader()).orElseThrow().lastApplied();
    for (var consistency :
        List.of(
            ReadConsistency.linearizable(),
            ReadConsistency.lease(),
            ReadConsistency.follower(),
            ReadConsistency.stale(Duration.ofMillis(1)),
            ReadConsistency.atLeast(written))) {
      for (var i = 0; i < 3; i++) { // Reads that any peer can answer go to each peer in turn.
        assertThat(await(group.read(new Get(), consistency))).as("%s", consistency).isEqualTo(2);
      }
    }
    group.stop();
  }

  @Test
  @DisplayName("leadership is transferred to the named peer")
  void transfer() throws Exception {
    var group = spawn("transfer");
    await(group.propose(new Add(2)));
    var oldLeader = await(group.admin().leader()).orElseThrow().id();
    var successor =
        group.admin().peers().stream()
            .filter(id -> !id.equals(oldLeader))
            .findFirst()
            .orElseThrow();

    assertThat(Transfers.untilSuccess(() -> group.admin().transferLeadership(successor)))
        .isEqualTo(successor);
    assertThat(await(group.propose(new Add(3)))).isEqualTo(5);
    await(group.stop());
  }

  @Test
  @DisplayName(
      "a leader transfers leadership before it stops, and catches up after its restart; both calls"
          + " can be repeated")
  void stopAndStart() throws Exception {
    var group = spawn("leader-restart");
    await(group.propose(new Add(1)));
    var leader = await(group.admin().leader()).orElseThrow();

    await(group.admin().stopPeer(leader.id()));
    await(group.admin().stopPeer(leader.id()));
    assertThat(await(group.admin().status(leader.id()))).isEmpty();
    assertThat(await(group.propose(new Add(1)))).isEqualTo(2);
    assertThat(await(group.admin().leader()).orElseThrow().term()).isGreaterThan(leader.term());

    await(group.admin().startPeer(leader.id()));
    await(group.admin().startPeer(leader.id()));
    assertThat(await(group.admin().status(leader.id())).orElseThrow().lastApplied())
        .isGreaterThan(leader.lastApplied());
    await(group.stop());
  }

  @Test
  @DisplayName("a group keeps its state while its peers restart one after another")
  void rollingRestart() throws Exception {
    var group = spawn("rolling-restart");
    await(group.propose(new Add(2)));

    for (var peer : group.admin().peers()) {
      await(group.admin().restartPeer(peer));
    }
    assertThat(await(group.propose(new Add(1)))).isEqualTo(3);
    await(group.stop());
  }

  @Test
  @DisplayName("a RaftGroup that has spawned no peers can't stop any")
  void spawnedElsewhere() {
    var group = RaftGroup.of(kit.system(), "others", PeerId.setOf("p1"));
    assertThatThrownBy(() -> group.admin().stopPeer(PeerId.of("p1")))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("has spawned no peers of group others");
  }

  @Test
  @DisplayName(
      "explain gives a reason for each peer that makes no progress, including stopped peers")
  void explain() throws Exception {
    var group = spawn("explained");
    await(group.propose(new Add(1)));
    assertThat(await(group.admin().explain())).hasSize(3);
    var leader = await(group.admin().leader()).orElseThrow().id();
    assertThat(await(group.admin().explain()).get(leader).isProgressing()).isTrue();

    for (var peer : group.admin().peers()) {
      if (!peer.equals(leader)) {
        await(group.admin().stopPeer(peer));
      }
    }
    assertThatThrownBy(() -> await(impatient("explained").propose(new Add(1))))
        .hasCauseInstanceOf(RaftException.class);
    awaitUntil(() -> !await(group.admin().status(leader)).orElseThrow().isLeader());

    var explained = await(group.admin().explain());
    assertThat(explained.values()).noneMatch(Explanation::isProgressing);
    assertThat(explained.get(leader).problems().get(0).kind())
        .isIn(Problem.Kind.NO_LEADER, Problem.Kind.NO_QUORUM);
    assertThat(explained)
        .allSatisfy((peer, explanation) ->
            assertThat(explanation.problems().get(0).kind() == Problem.Kind.NO_ANSWER)
                .isEqualTo(!peer.equals(leader)));
    await(group.stop());
  }

  @Test
  @DisplayName(
      "§6 a group adds peers that were spawned later, and removes others, while it serves requests")
  void membership() throws Exception {
    var group = spawn("membership");
    await(group.propose(new Add(2)));
    await(group.admin().spawnPeer(PeerId.of("p4")));
    var before = await(group.admin().members());
    var grown = await(group.admin().changeMembership(before.change().add("p4")));
    assertThat(grown.configuration().voters()).isEqualTo(PeerId.setOf("p1", "p2", "p3", "p4"));
    assertThat(group.admin().peers()).contains(PeerId.of("p4"));
    assertThatThrownBy(() -> await(group.admin().changeMembership(before.change().add("p9"))))
        .as("a change of outdated members")
        .hasCauseInstanceOf(RaftException.ChangeRefused.class);

    var leader = await(group.admin().leader()).orElseThrow().id();
    var shrunk = await(group.admin().changeMembership(grown.change().remove(leader)));
    assertThat(shrunk.configuration().contains(leader)).isFalse();
    assertThat(await(group.propose(new Add(3)))).isEqualTo(5);
    assertThat(await(group.admin().members())).isEqualTo(shrunk);
    await(group.stop());
  }

  @Test
  @DisplayName("callbacks on pending futures run on the client dispatcher, so they may block")
  void callbacksRunOnClientDispatcher() throws Exception {
    var group = spawn("callbacks");
    var admin = group.admin();
    var client = RaftClient.start(group);
    var requests =
        Map.<String, Supplier<CompletionStage<?>>>of(
            "propose",
            () -> group.propose(new Add(1)),
            "read",
            () -> group.read(new Get()),
            "client.propose",
            () -> client.propose(new Add(1)),
            "client.read",
            () -> client.read(new Get()),
            "leader",
            admin::leader,
            "status",
            admin::status,
            "explain",
            admin::explain,
            "members",
            admin::members,
            "transferLeadership",
            admin::transferLeadership,
            "restartPeer",
            () -> admin.restartPeer(PeerId.of("p1")));
    for (var request : requests.entrySet()) {
      assertThat(callbackThread(request.getValue()))
          .as(request.getKey())
          .contains("pekko-raft.client-dispatcher");
    }
    client.close();
    await(group.stop());
  }

  @Test
  @DisplayName("direct callbacks can run on the dispatcher of the peers")
  void directCallbacks() throws Exception {
    var group = spawn("direct");
    await(group.propose(new Add(1))); // From now on, the leader is known.
    var direct = group.withDirectCallbacks();

    assertThat(callbackThread(() -> direct.propose(new Add(1)))).contains("pekko-raft.dispatcher");
    assertThat(callbackThread(() -> direct.read(new Get())))
        .contains("pekko-raft.handler-dispatcher");
    assertThatThrownBy(() -> await(direct.read(new Unhandled())))
        .hasCauseInstanceOf(RaftException.CommandFailed.class);
    await(group.stop());
  }

  @Test
  @DisplayName("before the first election, a request fails with NotLeader, so it has no effect")
  void requestFailsBeforeFirstElection() throws Exception {
    kit.spawn(Raft.create("alone", PeerId.of("p1"), PEERS, SumMachine::new));
    var group = RaftGroup.of(kit.system(), "alone", PEERS);
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(20),
            () -> assertThat(await(group.admin().status(PeerId.of("p1")))).isPresent());

    assertThatThrownBy(() -> await(impatient("alone").propose(new Add(1))))
        .hasCauseInstanceOf(RaftException.NotLeader.class);
  }

  @Test
  @DisplayName(
      "the time that the peers need to start does not count towards the first request's timeout")
  void firstRequestWaitsForStart() throws Exception {
    var group =
        RaftGroup.spawn(
            kit.system(),
            "starting",
            PEERS,
            SumMachine::new,
            settings("client { timeout = 1ms, start-timeout = 30s }"));
    assertThat(await(group.propose(new Add(1)))).isEqualTo(1);
    group.stop();
  }

  @Test
  @DisplayName("a peer that does not run on pekko-raft.dispatcher logs a warning")
  void otherDispatcher() {
    var peer = Raft.create("elsewhere", PeerId.of("p1"), PeerId.setOf("p1"), SumMachine::new);
    LoggingTestKit.warn("elsewhere/p1 does not run on the dispatcher pekko-raft.dispatcher")
        .expect(kit.system(), () -> kit.spawn(peer));
    LoggingTestKit.warn("does not run on the dispatcher")
        .withOccurrences(0)
        .expect(
            kit.system(),
            () ->
                RaftGroup.spawn(kit.system(), "own", PeerId.setOf("p1"), SumMachine::new)
                    .propose(new Add(1))
                    .toCompletableFuture()
                    .join());
  }

  @Test
  @DisplayName("spawn rejects an invalid name and an empty set of peers")
  void rejectsInvalidGroup() {
    assertThatThrownBy(
            () -> RaftGroup.spawn(kit.system(), "a/b", PeerId.setOf("p1"), SumMachine::new))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("a/b");
    assertThatThrownBy(
            () -> RaftGroup.spawn(kit.system(), "..", PeerId.setOf("p1"), SumMachine::new))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() ->
            RaftGroup.spawn(kit.system(), "empty", Collections.emptySortedSet(), SumMachine::new))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("at least one peer");
  }

  @Test
  @DisplayName("a group can be stopped twice, and can be spawned again as soon as it has stopped")
  void spawnAfterStop() throws Exception {
    for (var i = 1; i <= 10; i++) {
      var group = RaftGroup.spawn(kit.system(), "again", PeerId.setOf("p1"), SumMachine::new);
      assertThat(await(group.propose(new Add(1)))).isEqualTo(i);
      await(group.stop());
      await(group.stop());
    }
  }

  @Test
  @DisplayName("a stop that has timed out can be repeated")
  void timedOutStopCanBeRepeated() throws Exception {
    var created = new AtomicInteger();
    var released = new CompletableFuture<Void>();
    var group =
        RaftGroup.spawn(
            kit.system(),
            "slow",
            PeerId.setOf("p1"),
            () -> {
              // spawn creates the first state machine only to check it. The second state machine
              // belongs to the peer, which cannot stop while it is blocked here.
              if (created.getAndIncrement() > 0) {
                released.join();
              }
              return new SumMachine();
            },
            settings("client.timeout = 100ms"));
    assertThatThrownBy(() -> await(group.stop()))
        .hasCauseInstanceOf(RaftException.OutcomeUnknown.class);

    released.complete(null);

    awaitUntil(() -> await(group.stop().handle((done, failure) -> failure == null)));
  }

  @Test
  @DisplayName("a request fails after the actor system has terminated")
  void requestFailsAfterTermination() throws Exception {
    var shortLivedKit = ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));
    var group =
        RaftGroup.spawn(shortLivedKit.system(), "brief", PeerId.setOf("p1"), SumMachine::new);
    assertThat(await(group.propose(new Add(1)))).isEqualTo(1);
    shortLivedKit.shutdownTestKit();
    assertThatThrownBy(() -> await(group.propose(new Add(1))))
        .hasCauseInstanceOf(RaftException.class)
        .hasMessageContaining("has terminated");
  }

  @Test
  @DisplayName("without a running peer, a request fails, and the error says so")
  void requestFailsWithoutRunningPeer() {
    var group =
        RaftGroup.of(
            kit.system(), "nowhere", PeerId.setOf("p1"), settings("client.timeout = 100ms"));
    assertThatThrownBy(() -> await(group.propose(new Add(1))))
        .hasCauseInstanceOf(RaftException.NotLeader.class)
        .hasMessageContaining("No peer of group nowhere");
  }

  @Test
  @DisplayName("spawn throws if the journal can't be opened")
  void journalInUse(@TempDir Path directory) throws Exception {
    var config =
        ConfigFactory.parseString("pekko-raft.data-dir = \"" + directory + "\"")
            .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
            .withFallback(ConfigFactory.load());
    var first = ActorTestKit.create(config);
    var second = ActorTestKit.create(config);
    try {
      var group = RaftGroup.spawn(first.system(), "g", PeerId.setOf("p1"), SumMachine::new);
      assertThat(await(group.propose(new Add(1)))).isEqualTo(1);
      assertThatThrownBy(
              () -> RaftGroup.spawn(second.system(), "g", PeerId.setOf("p1"), SumMachine::new))
          .isInstanceOf(WalException.NotOpened.class)
          .hasMessageContaining(directory.toString());
    } finally {
      second.shutdownTestKit();
      first.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("a peer reports the end of its log and, unless it leads, its election timeout")
  void inspects() throws Exception {
    var group = spawn("inspected");
    for (var i = 0; i < 5; i++) {
      await(group.propose(new Add(1)));
    }
    var admin = group.admin();
    var leader = await(admin.leader()).orElseThrow().id();
    var follower = admin.peers().stream().filter(peer -> !peer.equals(leader)).findFirst().get();
    var timeout = Duration.ofSeconds(20);

    var atLeader =
        await(GroupPeers.inspect(kit.system(), "inspected", leader, 3, timeout)).orElseThrow();
    assertThat(atLeader.tail()).hasSize(3);
    assertThat(atLeader.first().plus(2)).isEqualTo(atLeader.status().lastIndex());
    assertThat(atLeader.electionTimeout()).isEmpty();

    var moreThanLogLength = 99;
    var atFollower =
        await(GroupPeers.inspect(kit.system(), "inspected", follower, moreThanLogLength, timeout))
            .orElseThrow();
    assertThat(atFollower.first().value()).isEqualTo(1);
    var countdown = atFollower.electionTimeout().orElseThrow();
    assertThat(countdown.remaining()).isLessThanOrEqualTo(countdown.total());
    await(group.stop());
  }
}
