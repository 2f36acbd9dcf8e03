package io.pekkoraft.internal.core.raft.peer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.ApplyFailed;
import io.pekkoraft.admin.RaftEvent.ApplyResumed;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.RetryApply;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import org.apache.pekko.actor.testkit.typed.Effect;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer handles a skip entry. A skip entry is a log entry that makes all peers skip an
 * earlier command, for example a command that no peer can apply.
 */
class SkippedEntryTest {
  private static final LogEntry SKIP_INDEX_2 = LogEntry.skip(Term.of(1), LogIndex.of(2));

  private final PeerUnderTest follower =
      given()
          .inTerm(1)
          .withSettings("snapshots { min-entries = 2, max-entries = 2, keep-size = 0 }")
          .follower();

  @Test
  @DisplayName("a command is not applied while an uncommitted entry skips it")
  void waitsUntilTheSkipIsCommitted() {
    follower.receives(
        append(1, P2, at(term(0), index(0)), 2, entry(1, "a"), entry(1, "b"), SKIP_INDEX_2));
    assertThat(follower.status().lastApplied()).isEqualTo(LogIndex.of(1));
    follower.receives(append(1, P2, at(term(1), index(3)), 3));
    assertThat(follower.status().lastApplied()).isEqualTo(LogIndex.of(3));
  }

  @Test
  @DisplayName(
      "a follower that can't apply entries rejects further entries when its log reaches its size"
          + " limit")
  void boundedLog() {
    var stuck =
        given()
            .inTerm(1)
            .withSettings("snapshots { max-size = 60, max-log-size = 60, retry-after = 1h }")
            .follower();
    stuck.receives(append(1, P2, at(term(0), index(0)), 1, entry(1, "unreadable")));
    assertThat(stuck.status().lastApplied()).isEqualTo(LogIndex.ZERO);

    for (var index = 1; index < 20; index++) {
      stuck.receives(append(1, P2, at(term(1), index(index)), index, entry(1, "next")));
    }
    assertThat(stuck.status().lastIndex().value()).isLessThan(10);

    // The replies show the leader that this follower is alive.
    assertThat(stuck.sentTo(P2, AppendRejected.class)).isNotEmpty();
  }

  @Test
  @DisplayName(
      "a peer that can't apply a command tries again while the entry that skips it is uncommitted")
  void skipNotCommitted() {
    var stuck = given().inTerm(1).follower();
    stuck.receives(append(1, P2, at(term(0), index(0)), 2, entry(1, "a"), entry(1, "unreadable")));
    stuck.receives(append(1, P2, at(term(1), index(2)), 2, SKIP_INDEX_2));
    stuck.kit().getAllEffects();
    stuck.receives(new RetryApply());
    assertThat(stuck.kit().getAllEffects())
        .filteredOn(Effect.TimerScheduled.class::isInstance)
        .extracting(effect -> (Object) ((Effect.TimerScheduled<?>) effect).msg())
        .contains(new RetryApply());
  }

  @Test
  @DisplayName("a peer reports that it has passed a failed entry even if the next entry fails too")
  void nextEntryFails() {
    var stuck = given().inTerm(1).follower();
    var unreadable = entry(1, "unreadable");
    stuck.receives(append(1, P2, at(term(0), index(0)), 3, entry(1, "a"), unreadable, unreadable));
    stuck.receives(append(1, P2, at(term(1), index(3)), 4, SKIP_INDEX_2));

    assertThat(stuck.events(ApplyFailed.class))
        .map(ApplyFailed::index)
        .containsExactly(index(2), index(3));
    assertThat(stuck.events(ApplyResumed.class)).map(ApplyResumed::index).containsExactly(index(2));
  }

  @Test
  @DisplayName(
      "a peer that has already applied a skipped command fails, so that its restart restores the"
          + " state without the command")
  void alreadyApplied() {
    follower.receives(append(1, P2, at(term(0), index(0)), 2, entry(1, "a"), entry(1, "b")));
    assertThatThrownBy(
            () -> follower.receives(append(1, P2, at(term(1), index(2)), 3, SKIP_INDEX_2)))
        .isInstanceOf(IllegalStateException.class)
        .isNotInstanceOf(SafetyViolation.class)
        .hasMessageContaining("index 2")
        .hasMessageContaining("without the entry");
  }

  @Test
  @DisplayName(
      "a snapshot that includes a command is rejected while an uncommitted entry skips the command")
  void snapshotUnderWay() {
    follower.receives(append(1, P2, at(term(0), index(0)), 2, entry(1, "a"), entry(1, "b")));
    follower.receives(append(1, P2, at(term(1), index(2)), 2, SKIP_INDEX_2));
    follower.receives(new Taken(snapshot(at(term(1), index(2)), "a,b")));
    // If the peer had kept the snapshot, committing the skip would cause a SafetyViolation.
    assertThatThrownBy(() -> follower.receives(append(1, P2, at(term(1), index(3)), 3)))
        .isInstanceOf(IllegalStateException.class)
        .isNotInstanceOf(SafetyViolation.class)
        .hasMessageContaining("without the entry");
  }

  @Test
  @DisplayName(
      "a peer whose snapshot includes a skipped command reports that it has to be replaced")
  void includedInSnapshot() {
    follower.receives(append(1, P2, at(term(0), index(0)), 2, entry(1, "a"), entry(1, "b")));
    follower.receives(new Taken(snapshot(at(term(1), index(2)), "a,b")));
    assertThatThrownBy(
            () -> follower.receives(append(1, P2, at(term(1), index(2)), 3, SKIP_INDEX_2)))
        .isInstanceOf(SafetyViolation.class)
        .hasMessageContaining("Replace the peer");
  }
}
