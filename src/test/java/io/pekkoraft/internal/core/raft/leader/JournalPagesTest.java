package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.SETTINGS;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.accepted;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.leader;
import static io.pekkoraft.internal.core.raft.leader.LeaderWithSnapshot.rejected;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReleaseLog;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.EntriesRead;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a follower catches up on entries that the leader no longer has in memory, but still
 * retains in its journal. The leader reads these entries from the journal in pages. The tests start
 * from {@link LeaderWithSnapshot}.
 */
class JournalPagesTest {
  private final PeerUnderTest leader = leader(SETTINGS);

  private void followerReportsEmptyLog() {
    leader.journalRetainsEntries();
    leader.receives(rejected(P2, 5, LogPosition.ORIGIN));
  }

  /** Answers the only read with a page that has just the entry at {@code index}. */
  private void journalReturns(long index) {
    assertThat(leader.journalReads())
        .extracting(PeerPersistence.Read::index)
        .containsExactly(index(index));
    leader.clearOutput();
    var previous = index == 1 ? LogPosition.ORIGIN : at(term(1), index(index - 1));
    leader.receives(
        new EntriesRead(
            leader.journalReads().remove(0).number(),
            previous,
            EntryList.of(List.of(LogEntry.noOp(term(1))))));
  }

  @Test
  @DisplayName(
      "a follower gets the entries from the journal, then those in memory, and no snapshot")
  void catchesUp() {
    followerReportsEmptyLog();
    for (var index = 1; index < 5; index++) {
      journalReturns(index);
      assertThat(leader.sentTo(P2, AppendEntries.class))
          .extracting(AppendEntries::lastIndex)
          .containsExactly(index(index));
      leader.receives(accepted(P2, index));
    }
    journalReturns(5);
    assertThat(leader.sentTo(P2, AppendEntries.class))
        .extracting(AppendEntries::lastIndex)
        .containsExactly(index(5), index(6));
    assertThat(leader.sentTo(P2, InstallSnapshot.class)).isEmpty();
  }

  private void twoPagesInFlight() {
    followerReportsEmptyLog();
    journalReturns(1);
    leader.receives(accepted(P2, 1));
    journalReturns(2);
    journalReturns(3);
  }

  @Test
  @DisplayName("at most two pages are in flight")
  void limitsPages() {
    twoPagesInFlight();
    assertThat(leader.journalReads()).isEmpty();
    leader.receives(accepted(P2, 2));
    assertThat(leader.journalReads()).hasSize(1);
  }

  @Test
  @DisplayName("a heartbeat reveals lost pages, which are then read again")
  void lostPages() {
    twoPagesInFlight();
    leader.clearOutput();
    leader.heartbeats();
    assertThat(leader.sentTo(P2, AppendEntries.class))
        .extracting(AppendEntries::previous)
        .containsExactly(at(term(1), index(3)));
    leader.receives(rejected(P2, 3, at(term(1), index(1))));
    assertThat(leader.journalReads())
        .extracting(PeerPersistence.Read::index)
        .containsExactly(index(2));
  }

  @Test
  @DisplayName("a follower gets heartbeats while the journal is slow, and causes no further reads")
  void slowJournal() {
    followerReportsEmptyLog();
    leader.heartbeatsFor(Duration.ofMillis(200), rejected(P2, 5, LogPosition.ORIGIN));
    assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(4);
    assertThat(leader.journalReads()).hasSize(1);
  }

  @Test
  @DisplayName("the leader releases the log once, when all peers have it")
  void releases() {
    leader.heartbeats();
    assertThat(leader.sent(ReleaseLog.class)).isEmpty();
    leader.receives(accepted(P2, 6));
    leader.heartbeats();
    leader.heartbeats();
    assertThat(leader.sentTo(P3, ReleaseLog.class))
        .extracting(ReleaseLog::through)
        .containsExactly(index(6));
    assertThat(leader.retention().after()).isEqualTo(index(6));
  }
}
