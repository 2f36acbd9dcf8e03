package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P5;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadIndexRequest;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Flush;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.role.GivenPeer;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.Effect.TimerScheduled;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the setting {@code leadership.quorum-first}. With this setting, a busy leader sends new
 * entries immediately only to the fastest followers that it needs for a quorum. The other followers
 * are "deferred", and receive the entries later in larger batches.
 */
class QuorumFirstTest {
  private static final String ON = "leadership.quorum-first = on, replication.max-batch-size = 400";

  private PeerUnderTest leader = busyLeader(given().withSettings(ON), P2);

  /** Has committed index 2 with {@code fastest}, and has then appended 3 and 4. */
  private static PeerUnderTest busyLeader(GivenPeer given, PeerId... fastest) {
    var leader = given.replicatingLeader();
    leader.receivesProposal("a");
    leader.heartbeats();
    for (var follower : fastest) {
      leader.receives(accepted(follower, 2));
    }
    leader.status().followers().keySet().forEach(other -> leader.receives(accepted(other, 2)));
    leader.clearOutput();
    leader.receivesProposal("b");
    leader.receivesProposal("c");
    return leader;
  }

  private List<Integer> batchesTo(PeerId follower) {
    return leader.sentTo(follower, AppendEntries.class).stream()
        .map(message -> message.entries().size())
        .toList();
  }

  @Test
  @DisplayName("the slower follower gets one batch in place of a heartbeat that is a little late")
  void defers() {
    leader.advanceTime(Duration.ofMillis(60));
    leader.receivesProposal("d");
    assertThat(batchesTo(P2)).containsExactly(1, 1, 1);
    assertThat(batchesTo(P3)).isEmpty();
    leader.heartbeats();
    assertThat(batchesTo(P3)).containsExactly(3);
  }

  @Test
  @DisplayName("of five peers, two are deferred")
  void fivePeers() {
    leader = busyLeader(given().ofPeers(5).withSettings(ON), P3, P5);
    assertThat(List.of(P2, P3, P4, P5)).map(to -> batchesTo(to).size()).containsExactly(0, 2, 0, 2);
  }

  @Test
  @DisplayName("a follower that answers heartbeats but stores nothing is replaced at the next one")
  void stalledFollower() {
    leader.heartbeats();
    leader.receives(accepted(P2, 2));
    leader.receivesProposal("d");
    assertThat(leader.commitIndex()).isEqualTo(2);
    leader.clearOutput();
    leader.receives(accepted(P3, 4));
    assertThat(leader.commitIndex()).isEqualTo(4);
    leader.receivesProposal("e");
    assertThat(batchesTo(P3)).containsExactly(1, 1);
    assertThat(batchesTo(P2)).isEmpty();
  }

  @Test
  @DisplayName("a leader with a stalled disk sends to both followers")
  void stalledLeader() {
    leader.diskStalls();
    leader.receivesProposal("d");
    leader.heartbeats();
    leader.receives(accepted(P2, 5), accepted(P3, 5));
    leader.clearOutput();
    leader.receivesProposal("e");
    assertThat(batchesTo(P3)).isEqualTo(batchesTo(P2)).containsExactly(1);
  }

  @Test
  @DisplayName("deferred entries leave when they fill half a message")
  void fullMessage() {
    leader.receivesProposal("x".repeat(159));
    assertThat(batchesTo(P3)).containsExactly(3);
  }

  @Test
  @DisplayName("deferred entries leave before a snapshot discards them")
  void compaction() {
    leader.receives(accepted(P2, 4), new Taken(snapshot(at(term(1), index(4)), "abc")));
    assertThat(batchesTo(P3)).containsExactly(2);
  }

  @Test
  @DisplayName("a transfer to a deferred follower waits for no heartbeat")
  void transfer() {
    leader.receivesTransferTo(P3);
    assertThat(batchesTo(P3)).containsExactly(2);
    leader.receives(accepted(P3, 4));
    assertThat(leader.sentTo(P3, TimeoutNow.class)).hasSize(1);
  }

  @Test
  @DisplayName("a read at a deferred follower waits for no heartbeat")
  void followerRead() {
    leader.receives(new ReadIndexRequest(P3, term(1), 1));
    assertThat(batchesTo(P3)).containsExactly(2);
  }

  @Test
  @DisplayName("a read at the leader asks no deferred follower, and does not make it write")
  void leaderRead() {
    var read = leader.receivesRead("?");
    assertThat(batchesTo(P2)).containsExactly(1, 1, 0);
    assertThat(batchesTo(P3)).isEmpty();
    assertThat(read.hasMessages()).isFalse();

    leader.receives(inRound(lastRoundTo(P2), accepted(P2, 4)));

    assertThat(read.hasMessages()).isTrue();
  }

  @Test
  @DisplayName("if the asked follower is silent, the next heartbeat confirms the read")
  void leaderReadWithSilentFollower() {
    var read = leader.receivesRead("?");

    leader.heartbeats();
    leader.receives(inRound(lastRoundTo(P3), accepted(P3, 4)));

    assertThat(read.hasMessages()).isTrue();
  }

  private long lastRoundTo(PeerId follower) {
    var messages = leader.sentTo(follower, AppendEntries.class);
    return messages.get(messages.size() - 1).round();
  }

  @Test
  @DisplayName("a leader that is no longer busy sends to all followers")
  void lightLoad() {
    leader.heartbeats();
    leader.heartbeats();
    leader.receives(accepted(P2, 4));
    leader.clearOutput();
    leader.receivesProposal("d");
    assertThat(batchesTo(P3)).containsExactly(1);
  }

  @Test
  @DisplayName("below 200 batches a second, a plain group sends to all followers")
  void plainGroup() {
    leader = leaderAfter(9, given());
    assertThat(batchesTo(P3)).containsExactly(1, 1);

    leader = leaderAfter(14, given().withSettings("heartbeat-interval = 75ms"));
    assertThat(batchesTo(P3)).containsExactly(1, 1);
  }

  @Test
  @DisplayName("a busy plain group defers entries for 20 ms, even if nothing else happens")
  void busyPlainGroup() {
    leader = leaderAfter(10, given());
    assertThat(batchesTo(P2)).containsExactly(1, 1);
    var timers =
        leader.kit().getAllEffects().stream()
            .filter(TimerScheduled.class::isInstance)
            .map(effect -> (TimerScheduled<?>) effect)
            .filter(timer -> timer.msg() instanceof Flush)
            .toList();
    assertThat(timers).map(timer -> timer.delay().toMillis()).containsExactly(20L);

    leader.advanceTime(Duration.ofMillis(19));
    leader.receives(new Flush());
    assertThat(batchesTo(P3)).isEmpty();

    leader.advanceTime(Duration.ofMillis(1));
    leader.receives(new Flush());
    leader.receivesProposal("d");
    assertThat(batchesTo(P3)).containsExactly(2);

    leader.receives(accepted(P3, 12));
    assertThat(leader.commitIndex()).isEqualTo(12);
  }

  @Test
  @DisplayName("under ManualTime, a busy plain group sends to all followers")
  void manualTime() {
    leader = leaderAfter(10, given().underManualTime());
    assertThat(batchesTo(P3)).containsExactly(1, 1);
  }

  /**
   * Returns a leader that has written {@code batches} batches in one heartbeat interval, has
   * committed them with p2, and has then appended two entries.
   */
  private static PeerUnderTest leaderAfter(int batches, GivenPeer given) {
    var leader = given.replicatingLeader();
    for (var batch = 2; batch <= batches; batch++) {
      leader.receivesProposal("a");
    }
    leader.heartbeats();
    leader.receives(accepted(P2, batches), accepted(P3, batches));
    leader.clearOutput();
    leader.receivesProposal("b");
    leader.receivesProposal("c");
    return leader;
  }
}
