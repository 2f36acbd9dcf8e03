package io.pekkoraft.internal.core.raft.figure2;

import static io.pekkoraft.testkit.Rpc.index;
import static io.pekkoraft.testkit.Rpc.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.testkit.Rpc.AppendAccepted;
import io.pekkoraft.testkit.Rpc.AppendEntries;
import io.pekkoraft.testkit.Rpc.AppendRejected;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer responds to AppendEntries. The numbers in the test names refer to the receiver's
 * rules in Figure 2 of the Raft paper.
 */
class AppendEntriesTest extends ProbedGroup {
  @Test
  @DisplayName("1. a request of an older term is rejected, and the reply contains the newer term")
  void rejectsAnOlderTerm() {
    givenFollower(disk(3, 1));
    p1.tell(new AppendEntries(term(2), P2, index(1), term(1), List.of(entry(2, "x")), index(0)));
    p2.expectMessage(new AppendRejected(term(3), P1, index(1), new LogPosition(term(1), index(1))));
    assertThat(p1.persisted()).isEqualTo(disk(3, 1));
    assertThat(p1.status().leader()).isEmpty();
  }

  @Test
  @DisplayName(
      "2. a request that would leave a gap is rejected, and the reply contains the log's last"
          + " position")
  void rejectsAGap() {
    givenFollower(disk(1, 1, 1));
    p1.tell(new AppendEntries(term(1), P2, index(5), term(1), List.of(entry(1, "x")), index(0)));
    p2.expectMessage(new AppendRejected(term(1), P1, index(5), new LogPosition(term(1), index(2))));
    assertThat(p1.persisted()).isEqualTo(disk(1, 1, 1));
  }

  @Test
  @DisplayName(
      "2. if the entry at the previous index has another term, the rejection's hint skips all"
          + " entries of that term")
  void rejectsAnotherTerm() {
    givenFollower(disk(4, 1, 1, 3, 3, 3));
    p1.tell(new AppendEntries(term(4), P2, index(5), term(2), List.of(entry(4, "x")), index(0)));
    p2.expectMessage(new AppendRejected(term(4), P1, index(5), new LogPosition(term(1), index(2))));
    assertThat(p1.persisted()).isEqualTo(disk(4, 1, 1, 3, 3, 3));
  }

  @Test
  @DisplayName("3. a conflicting entry and all entries after it are removed")
  void removesAConflict() {
    givenFollower(disk(4, 1, 2, 2, 2));
    p1.tell(new AppendEntries(term(4), P2, index(1), term(1), List.of(entry(3, "x")), index(0)));
    p2.expectMessage(new AppendAccepted(term(4), P1, index(2)));
    assertThat(p1.persisted().log()).containsExactly(entry(1, "c1"), entry(3, "x"));
    assertThat(p1.status().lastIndex()).isEqualTo(index(2));
  }

  @Test
  @DisplayName(
      "3. a delayed request with entries that the log already has does not truncate the log")
  void keepsMatchingEntries() {
    givenFollower(disk(1, 1, 1, 1));
    p1.stallDisk(); // The reply needs no write.
    p1.tell(new AppendEntries(term(1), P2, index(0), term(0), List.of(entry(1, "c1")), index(0)));
    assertThat(p1.status().lastIndex()).isEqualTo(index(3));
    p2.expectMessage(new AppendAccepted(term(1), P1, index(1)));
    p1.resumeDisk();
    assertThat(p1.persisted()).isEqualTo(disk(1, 1, 1, 1));
  }

  @Test
  @DisplayName("4. only the new entries of a request are appended")
  void appendsOnlyNewEntries() {
    givenFollower(disk(1, 1, 1));
    var entries = List.of(entry(1, "c2"), entry(1, "c3"), entry(1, "c4"));
    p1.tell(new AppendEntries(term(1), P2, index(1), term(1), entries, index(0)));
    p2.expectMessage(new AppendAccepted(term(1), P1, index(4)));
    assertThat(p1.persisted()).isEqualTo(disk(1, 1, 1, 1, 1));
  }

  @Test
  @DisplayName("5. the commit index follows the leader's, up to the last entry of the request")
  void commitsThroughTheRequest() {
    givenFollower(disk(4, 1, 2, 2, 2));
    p1.tell(new AppendEntries(term(4), P2, index(1), term(1), List.of(), index(9)));
    p2.expectMessage(new AppendAccepted(term(4), P1, index(1)));
    assertThat(p1.status().commitIndex()).isEqualTo(index(1));
  }

  @Test
  @DisplayName(
      "an acknowledgement covers the entries of the request, not later ones of an earlier leader")
  void acknowledgesThroughTheRequest() {
    givenFollower(disk(2, 1, 1, 1, 1));
    p1.tell(new AppendEntries(term(2), P2, index(2), term(1), List.of(), index(0)));
    p2.expectMessage(new AppendAccepted(term(2), P1, index(2)));
  }

  @Test
  @DisplayName("an acknowledgement is sent only when the entries are durable")
  void acknowledgementWaitsForTheDisk() {
    givenFollower(disk(1));
    p1.stallDisk();
    p1.tell(new AppendEntries(term(1), P2, index(0), term(0), List.of(entry(1, "x")), index(0)));
    p1.tell(new AppendEntries(term(1), P2, index(1), term(1), List.of(entry(1, "y")), index(0)));
    expectNothing();
    assertThat(p1.status().lastIndex()).isEqualTo(index(2));
    p1.resumeDisk();
    p2.expectMessage(new AppendAccepted(term(1), P1, index(1)));
    p2.expectMessage(new AppendAccepted(term(1), P1, index(2)));
  }
}
