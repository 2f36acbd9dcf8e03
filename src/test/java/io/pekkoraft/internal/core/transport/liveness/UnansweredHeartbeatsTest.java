package io.pekkoraft.internal.core.transport.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.liveness.HeartbeatCoalescer.UnansweredHeartbeats;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests which replies to heartbeats may be delayed so that they can be coalesced with other
 * messages. {@code removeIfAnsweredBy} returns true for such a reply. In these tests, p1 is the
 * leader and p2 is the follower, and their logs are equal up to index 9.
 */
class UnansweredHeartbeatsTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");
  private static final Term TERM = Term.of(3);
  private static final LogPosition LAST = new LogPosition(Term.of(2), LogIndex.of(9));

  private final UnansweredHeartbeats unanswered = new UnansweredHeartbeats();

  private static PeerDelivery delivery(String group, PeerId from, PeerId to, PeerMessage message) {
    return new PeerDelivery(
        "pekko://kv@10.0.0.1:7400", group, from, to, new PeerEnvelope(GroupId.of(1), message));
  }

  private static PeerDelivery heartbeat(String group, long round) {
    return heartbeat(group, round, EntryBatch.EMPTY);
  }

  private static PeerDelivery heartbeat(String group, long round, EntryBatch entries) {
    return delivery(
        group, P1, P2, new AppendEntries(P1, TERM, LAST, entries, LAST.index(), round, 0));
  }

  private static PeerDelivery reply(
      String group, PeerId to, Term term, long round, LogIndex matched) {
    var reply = new AppendAccepted(P2, term, matched, round, Incarnation.of(P2.hashCode()), 1);
    return delivery(group, P2, to, reply);
  }

  @Test
  @DisplayName("only the first reply to a coalesced heartbeat may be delayed for coalescing")
  void onlyFirstReplyIsDelayed() {
    unanswered.add(heartbeat("kv", 5));
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P1, TERM, 5, LAST.index()))).isTrue();
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P1, TERM, 5, LAST.index()))).isFalse();
  }

  @Test
  @DisplayName(
      "a reply that does not match the heartbeat is not delayed, because reads and commands may"
          + " depend on it")
  void otherRepliesAreNotDelayed() {
    unanswered.add(heartbeat("kv", 5));
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P1, TERM, 6, LAST.index())))
        .as("a later heartbeat round")
        .isFalse();
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P1, TERM, 5, LogIndex.of(10))))
        .as("a higher match index")
        .isFalse();
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P1, Term.of(4), 5, LAST.index())))
        .as("a later term")
        .isFalse();
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P3, TERM, 5, LAST.index())))
        .as("another leader")
        .isFalse();
    assertThat(unanswered.removeIfAnsweredBy(reply("other", P1, TERM, 5, LAST.index())))
        .as("another group")
        .isFalse();
    var rejection =
        new AppendRejected(
            P2,
            TERM,
            LAST.index(),
            new LogPosition(Term.of(1), LogIndex.of(4)),
            5,
            Incarnation.of(P2.hashCode()));
    assertThat(unanswered.removeIfAnsweredBy(delivery("kv", P2, P1, rejection)))
        .as("a rejection")
        .isFalse();
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P1, TERM, 5, LAST.index())))
        .as("the reply to the heartbeat")
        .isTrue();
  }

  @Test
  @DisplayName("entries are acknowledged at once, even if they were coalesced")
  void acknowledgementOfEntriesIsNotDelayed() {
    unanswered.add(heartbeat("kv", 5, EntryBatch.of(LogEntry.noOp(TERM))));
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P1, TERM, 5, LogIndex.of(10)))).isFalse();
  }

  @Test
  @DisplayName("only the reply to the latest heartbeat to a follower may be delayed")
  void onlyLatestHeartbeatCounts() {
    unanswered.add(heartbeat("kv", 5));
    unanswered.add(heartbeat("kv", 6));
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P1, TERM, 5, LAST.index()))).isFalse();
    assertThat(unanswered.removeIfAnsweredBy(reply("kv", P1, TERM, 6, LAST.index()))).isTrue();
  }

  @Test
  @DisplayName(
      "beyond the capacity, the oldest heartbeats are forgotten, and replies to them are not"
          + " delayed for coalescing")
  void forgetsOldestHeartbeats() {
    for (var i = 0; i <= UnansweredHeartbeats.CAPACITY; i++) {
      unanswered.add(heartbeat("group-" + i, 5));
    }
    assertThat(unanswered.removeIfAnsweredBy(reply("group-0", P1, TERM, 5, LAST.index())))
        .isFalse();
    assertThat(unanswered.removeIfAnsweredBy(reply("group-1", P1, TERM, 5, LAST.index()))).isTrue();
    assertThat(
            unanswered.removeIfAnsweredBy(
                reply("group-" + UnansweredHeartbeats.CAPACITY, P1, TERM, 5, LAST.index())))
        .isTrue();
  }
}
