package io.pekkoraft.guide;

import static io.pekkoraft.testkit.Rpc.index;
import static io.pekkoraft.testkit.Rpc.term;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.testkit.Persisted;
import io.pekkoraft.testkit.ProbedPeer;
import io.pekkoraft.testkit.Rpc;
import io.pekkoraft.testkit.Rpc.AppendAccepted;
import io.pekkoraft.testkit.Rpc.AppendEntries;
import io.pekkoraft.testkit.Rpc.AppendRejected;
import io.pekkoraft.testkit.Rpc.Entry;
import io.pekkoraft.testkit.Rpc.PreVote;
import io.pekkoraft.testkit.Rpc.PreVoteReply;
import io.pekkoraft.testkit.Rpc.RequestVote;
import io.pekkoraft.testkit.Rpc.VoteReply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Contains the example tests of docs/raft/testing.md. In each test, p1 is a real peer, and test
 * probes act as the peers p2 and p3.
 */
class PeerProbeTest {
  static final PeerId P1 = PeerId.of("p1");
  static final PeerId P2 = PeerId.of("p2");
  static final PeerId P3 = PeerId.of("p3");

  final ActorTestKit kit = ActorTestKit.create(ManualTime.config());
  final TestProbe<Rpc> p2 = kit.createTestProbe();
  final TestProbe<Rpc> p3 = kit.createTestProbe();
  final ProbedPeer.Builder peer =
      ProbedPeer.of(P1, Counter::new).withProbe(P2, p2.ref()).withProbe(P3, p3.ref());

  @AfterEach
  void shutdown() {
    kit.shutdownTestKit();
  }

  @Test
  @DisplayName("a peer votes once in a term, also across a restart")
  void votesOnce() {
    var p1 = peer.spawn(kit.system());

    p1.tell(new RequestVote(term(1), P2, index(0), term(0)));
    p2.expectMessage(new VoteReply(term(1), P1, true));
    assertThat(p1.persisted()).isEqualTo(Persisted.inTerm(term(1)).withVote(P2));

    p1.restart();
    p1.tell(new RequestVote(term(1), P3, index(0), term(0)));
    p3.expectMessage(new VoteReply(term(1), P1, false));
  }

  @Test
  @DisplayName("a follower replaces an entry that conflicts with its leader's")
  void resolvesAConflict() {
    var common = Entry.of(term(1), new Counter.Add(1));
    var stale = Entry.of(term(1), new Counter.Add(2));
    var fresh = Entry.of(term(2), new Counter.Add(3));
    var disk = Persisted.inTerm(term(1)).withLog(common, stale);
    var p1 = peer.withPersisted(disk).spawn(kit.system());

    // The leader's entry 2 is from term 2, but p1's is from term 1.
    p1.tell(new AppendEntries(term(2), P2, index(2), term(2), List.of(), index(0)));
    assertThat(p2.expectMessageClass(AppendRejected.class).prevLogIndex()).isEqualTo(index(2));

    // The leader goes back to entry 1, which both have.
    p1.tell(new AppendEntries(term(2), P2, index(1), term(1), List.of(fresh), index(2)));
    p2.expectMessage(new AppendAccepted(term(2), P1, index(2)));
    assertThat(p1.persisted().log()).containsExactly(common, fresh);
    assertThat(p1.status().lastApplied()).isEqualTo(index(2));
  }

  @Test
  @DisplayName("a peer wins an election, and answers a command once a quorum has it")
  void leads() {
    var p1 = peer.withPersisted(Persisted.inTerm(term(1))).spawn(kit.system());

    ManualTime.get(kit.system()).timePasses(Duration.ofMillis(299));
    p2.expectMessage(new PreVote(term(1), P1, index(0), term(0)));
    p1.tell(new PreVoteReply(term(1), P2, term(1), true));
    p2.expectMessage(new RequestVote(term(2), P1, index(0), term(0)));
    p1.tell(new VoteReply(term(2), P2, true));
    assertThat(p1.status().isLeader()).isTrue();

    TestProbe<StatusReply<Long>> client = kit.createTestProbe();
    p1.tell(new ClientMessage.Propose<>(new Counter.Add(42), client.ref()));
    client.expectNoMessage();
    p1.tell(new AppendAccepted(term(2), P2, index(2))); // Entry 1 is the leader's no-op.
    client.expectMessage(StatusReply.success(42L));
  }

  @Test
  @DisplayName("a leader fires a timer through its log, and so does a follower with that log")
  void firesATimer() {
    var time = ManualTime.get(kit.system());
    var patient = ConfigFactory.parseString("election-timeout { min = 1h, max = 2h }");
    var p1 =
        ProbedPeer.of(P1, Seats::new)
            .withProbe(P2, p2.ref())
            .withSettings(patient)
            .withPersisted(Persisted.inTerm(term(1)))
            .spawn(kit.system());
    time.timePasses(Duration.ofHours(2));
    p2.expectMessageClass(PreVote.class);
    p1.tell(new PreVoteReply(term(1), P2, term(1), true));
    p1.tell(new VoteReply(term(2), P2, true));
    Runnable acceptAll =
        () -> p1.tell(new AppendAccepted(term(2), P2, index(p1.persisted().log().size())));
    acceptAll.run(); // The leader sends a follower more entries once it has accepted the no-op.

    TestProbe<StatusReply<Boolean>> client = kit.createTestProbe();
    p1.tell(new ClientMessage.Propose<>(new Seats.Reserve("A1"), client.ref()));
    acceptAll.run();
    assertThat(p1.status().pendingTimers()).isEqualTo(1);

    time.timePasses(Duration.ofMinutes(11));
    Predicate<Entry> firesA1 = it -> it.firedTimer().equals(Optional.of("A1"));
    p2.fishForMessage(
        Duration.ofSeconds(15),
        rpc ->
            rpc instanceof AppendEntries append && append.entries().stream().anyMatch(firesA1)
                ? FishingOutcomes.complete()
                : FishingOutcomes.continueAndIgnore());
    acceptAll.run();
    assertThat(p1.status().pendingTimers()).isZero();

    var log = p1.persisted().log();
    var follower = ProbedPeer.of(P2, Seats::new).withProbe(P1, p3.ref()).spawn(kit.system());
    follower.tell(new AppendEntries(term(2), P1, index(0), term(0), log, index(log.size())));
    assertThat(follower.status().lastApplied()).isEqualTo(index(log.size()));
    assertThat(follower.status().pendingTimers()).isZero();
  }
}
