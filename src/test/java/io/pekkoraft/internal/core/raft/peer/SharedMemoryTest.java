package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.withLease;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Take;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.protocol.ClientMessage.Explain;
import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer limits its memory use when it shares a {@link MemoryBudget} with the other peers
 * on its node.
 */
class SharedMemoryTest {
  private static final int KIB = 1024;
  private static final String LARGE_COMMAND = "x".repeat(100 * KIB);

  /** This many large entries would need twice the budget. */
  private static final int TOO_MANY_ENTRIES = 40;

  private final MemoryBudget budget = new MemoryBudget(2000 * KIB);
  private final MemoryBudget.Account otherPeers = budget.open(() -> {});

  /** Sends the peer one large entry, and commits it. */
  private static void receivesLargeEntry(PeerUnderTest peer, long index) {
    peer.receives(
        append(
            1, P2, at(term(index == 1 ? 0 : 1), index(index - 1)), index, entry(1, LARGE_COMMAND)));
  }

  /**
   * Lets the other peers use 1200 KiB, and sends large entries until the peer rejects one. The peer
   * can't free memory meanwhile, because the test does not finish the peer's snapshot.
   */
  private void fillsMemory(PeerUnderTest peer) {
    otherPeers.setUsedBytes(1200 * KIB);
    otherPeers.finishedFreeing();
    var last = 0L;
    while (last < TOO_MANY_ENTRIES && peer.lastIndex() == last) {
      receivesLargeEntry(peer, ++last);
    }
  }

  @Test
  @DisplayName(
      "when memory is scarce, the peer with the largest log takes a snapshot and discards all"
          + " entries that the snapshot includes")
  void largestLog() {
    var peer = given().inTerm(1).withMemoryBudget(budget).follower();
    receivesLargeEntry(peer, 1);
    receivesLargeEntry(peer, 2);
    assertThat(peer.drainSnapshotWrites(Take.class)).isEmpty();

    otherPeers.setUsedBytes(900 * KIB);
    otherPeers.finishedFreeing();
    receivesLargeEntry(peer, 3);
    assertThat(peer.drainSnapshotWrites(Take.class)).hasSize(1);
    peer.receives(new Taken(snapshot(at(term(1), index(3)), "state")));
    assertThat(peer.status().firstIndex()).isEqualTo(LogIndex.of(4));
    assertThat(peer.status().snapshotBytes())
        .isEqualTo(snapshot(at(term(1), index(3)), "state").length())
        .isPositive();
    assertThat(budget.used()).isLessThan(1000 * KIB);
  }

  /** Proposes and commits large commands until the leader rejects one, and returns the error. */
  private static Throwable proposesUntilRejected(PeerUnderTest peer, boolean snapshotsFail) {
    for (var i = 0; i < TOO_MANY_ENTRIES; i++) {
      var before = peer.lastIndex();
      var client = peer.receivesProposal(LARGE_COMMAND);
      if (peer.lastIndex() == before) {
        return client.receiveMessage().getError();
      }
      peer.receives(accepted(P2, peer.term(), peer.lastIndex()));
      if (snapshotsFail) {
        failsSnapshots(peer);
      }
    }
    throw new AssertionError("The leader has rejected no command.");
  }

  private static void failsSnapshots(PeerUnderTest peer) {
    for (var take : peer.drainSnapshotWrites(Take.class)) {
      peer.receives(new NotTaken(take.state().position(), "Phase can't be read"));
    }
  }

  @Test
  @DisplayName(
      "a leader whose snapshots fail leaves memory for the other groups, and its error names the"
          + " group and the cause")
  void leaderWhoseSnapshotsFail() {
    var peer = given().inTerm(1).withMemoryBudget(budget).replicatingLeader();

    var error = proposesUntilRejected(peer, true);

    assertThat(error)
        .isInstanceOf(Overloaded.class)
        .hasMessageContaining("in the group " + peer.status().group())
        .hasMessageContaining("pekko-raft.memory-budget")
        .hasMessageContaining("Phase can't be read")
        .hasMessageNotContaining("again");
    assertThat(otherPeers.available()).isGreaterThan(800 * KIB);
    var other = given().inTerm(1).withMemoryBudget(budget).leader();
    assertThat(other.receivesProposal(LARGE_COMMAND).hasMessages()).isFalse();
    assertThat(other.lastIndex()).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "a leader whose snapshot is slow rejects commands before the budget is used up, and accepts"
          + " them again after the snapshot")
  void leaderWhoseSnapshotIsSlow() {
    var peer = given().inTerm(1).withMemoryBudget(budget).replicatingLeader();

    var error = proposesUntilRejected(peer, false);

    assertThat(error).isInstanceOf(Overloaded.class).hasMessageContaining("Try again after");
    assertThat(budget.used()).isBetween(1300L * KIB, 1750L * KIB);
    var take = peer.drainSnapshotWrites(Take.class).get(0);
    peer.receives(new Taken(snapshot(take.state().position(), "state")));
    assertThat(peer.receivesProposal("b").hasMessages()).isFalse();
  }

  @Test
  @DisplayName(
      "a full log whose snapshots fail still admits a small deletion, even after a flood of small"
          + " commands")
  void deletionInFullLog() {
    var peer = given().inTerm(1).withMemoryBudget(budget).underManualTime().replicatingLeader();
    proposesUntilRejected(peer, true);
    var full = peer.lastIndex();

    for (var i = 0; i < 1000; i++) {
      peer.receivesProposal("put");
    }
    assertThat(peer.lastIndex() - full).isBetween(1L, 100L);

    peer.advanceTime(Duration.ofMinutes(2));
    peer.receivesProposal(LARGE_COMMAND);
    failsSnapshots(peer);
    var deletion = peer.receivesProposal("delete");
    peer.receives(accepted(P2, peer.term(), peer.lastIndex()));
    assertThat(deletion.receiveMessage().isSuccess()).isTrue();

    peer.advanceTime(Duration.ofSeconds(5));
    peer.receivesProposal(LARGE_COMMAND);
    var take = peer.drainSnapshotWrites(Take.class).getLast();
    peer.receives(new Taken(snapshot(take.state().position(), "state")));
    assertThat(peer.receivesProposal(LARGE_COMMAND).hasMessages()).isFalse();
  }

  @Test
  @DisplayName("a follower whose snapshots fail has room for the whole reserve of its leader")
  void followerAcceptsReserve() {
    var peer = given().inTerm(1).withMemoryBudget(budget).follower();
    for (var index = 1; index < TOO_MANY_ENTRIES; index++) {
      receivesLargeEntry(peer, index);
      failsSnapshots(peer);
    }
    assertThat(budget.used()).isGreaterThan(budget.max() / 32 * 25);
  }

  @Test
  @DisplayName("a state is reported at a sixteenth of the heap, or earlier beside other states")
  void largeState() {
    var heap = new MemoryBudget(2000 * KIB, 1600);
    var peer = given().inTerm(1).withMemoryBudget(heap).follower();

    assertThat(isLargeAfterSnapshot(peer, 1, 100)).isFalse();
    assertThat(isLargeAfterSnapshot(peer, 2, 101)).isTrue();
    assertThat(isLargeAfterSnapshot(peer, 3, 50)).isFalse();
    var other = heap.open(() -> {});
    other.setStateBytes(300);
    assertThat(isLargeAfterSnapshot(peer, 4, 50)).isTrue();
    other.close();
    assertThat(isLargeAfterSnapshot(peer, 5, 50)).isFalse();
  }

  private static boolean isLargeAfterSnapshot(PeerUnderTest peer, long index, int bytes) {
    receivesLargeEntry(peer, index);
    peer.receives(new Taken(snapshot(at(term(1), index(index)), "x".repeat(bytes))));
    var inbox = TestInbox.<Explanation>create();
    peer.receives(new Explain(inbox.getRef()));
    return inbox.receiveMessage().problems().stream()
        .anyMatch(problem -> problem.kind() == Problem.Kind.STATE_LARGE);
  }

  @Test
  @DisplayName("a leader with a small log accepts commands while other peers hold the whole budget")
  void smallLeaderAccepts() {
    var peer = given().inTerm(1).withMemoryBudget(budget).leader();
    otherPeers.setUsedBytes(2000 * KIB);

    assertThat(peer.receivesProposal("a").hasMessages()).isFalse();
    assertThat(peer.lastIndex()).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "a peer takes a snapshot in time while the budget waits for the slow snapshot of a larger"
          + " peer")
  void doesNotWaitForLargerPeer() {
    var peer = given().inTerm(1).withMemoryBudget(budget).follower();
    otherPeers.setUsedBytes(1200 * KIB);

    for (var index = 1; index <= 5; index++) {
      receivesLargeEntry(peer, index);
    }

    assertThat(peer.drainSnapshotWrites(Take.class)).hasSize(1);
  }

  @Test
  @DisplayName("a follower whose snapshots fail leaves memory for the other groups")
  void followerWhoseSnapshotsFail() {
    var peer = given().inTerm(1).withMemoryBudget(budget).follower();

    for (var index = 1; index < TOO_MANY_ENTRIES; index++) {
      receivesLargeEntry(peer, index);
      failsSnapshots(peer);
    }

    assertThat(budget.used()).isBetween(1300L * KIB, 1650L * KIB);
  }

  @Test
  @DisplayName("a follower whose snapshot is slow rejects entries before the budget is used up")
  void followerRejectsEntries() {
    var peer = given().inTerm(1).withMemoryBudget(budget).follower();
    fillsMemory(peer);
    assertThat(peer.drainSnapshotWrites(Take.class)).hasSize(1);
    var last = peer.lastIndex();
    assertThat(budget.used()).isLessThan(budget.max());
    assertThat(last).isBetween(5L, 8L);
    peer.clearOutput();

    receivesLargeEntry(peer, last + 1);
    assertThat(peer.lastIndex()).isEqualTo(last);
    assertThat(peer.sentTo(P2, AppendAccepted.class)).isEmpty();
    // A rejection for lack of memory names index 0, so that the leader sees no conflict.
    assertThat(peer.sentTo(P2, AppendRejected.class))
        .extracting(AppendRejected::previous)
        .containsExactly(LogIndex.ZERO);

    peer.receives(new Taken(snapshot(at(term(1), index(1)), "state")));
    otherPeers.setUsedBytes(0);
    receivesLargeEntry(peer, last + 1);
    assertThat(peer.lastIndex()).isEqualTo(last + 1);
  }

  @Test
  @DisplayName("a follower that can't apply entries leaves memory for the other groups")
  void followerThatCannotApply() {
    var peer = given().inTerm(1).withMemoryBudget(budget).follower();
    peer.receives(append(1, P2, at(term(0), index(0)), 1, entry(1, "unreadable")));
    for (var index = 2; index < TOO_MANY_ENTRIES; index++) {
      receivesLargeEntry(peer, index);
    }
    assertThat(peer.lastIndex()).isGreaterThan(5);
    assertThat(budget.used()).isLessThan(budget.max());
  }

  @Test
  @DisplayName("a peer that can't use its snapshot holds no memory after it has failed")
  void failsToStart() {
    var unusable = new State("state", Bytes.EMPTY, RuntimeState.INITIAL);
    var givenPeer =
        given()
            .inTerm(1)
            .withSnapshot(snapshot(at(term(1), index(1)), "state"), unusable, at(term(1), index(1)))
            .withEntries(entry(1, LARGE_COMMAND))
            .withMemoryBudget(budget);
    assertThatThrownBy(givenPeer::follower).hasMessageContaining("session table");
    assertThat(budget.used()).isZero();
  }

  @Test
  @DisplayName(
      "a follower that rejects entries for lack of memory replies only when its lease promise is"
          + " durable")
  void rejectionWaitsForThePromise() {
    var peer = given().inTerm(1).withMemoryBudget(budget).follower();
    fillsMemory(peer);
    var last = peer.lastIndex();
    peer.diskStalls();
    peer.clearOutput();

    peer.receives(
        withLease(
            Duration.ofMillis(100), append(1, P2, at(term(1), index(last)), last, entry(1, "a"))));
    assertThat(peer.lastIndex()).isEqualTo(last);
    peer.sendsNothing();
    peer.diskRecovers();
    assertThat(peer.sentTo(P2, AppendRejected.class)).hasSize(1);
  }
}
