package io.pekkoraft.internal.core.raft.rules.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.util.Collections;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how the leader's {@link Progress} tracks a follower that needs a snapshot (§7). The
 * leader's log contains the entries 11 to 20.
 */
class ProgressTest {
  private static final RaftLog LEADER_LOG =
      new RaftLog(
          new LogPosition(Term.of(1), LogIndex.of(10)),
          EntryList.of(Collections.nCopies(10, LogEntry.noOp(Term.of(2)))));

  /** The follower's log ends at index 3, and the leader has discarded the entry at index 4. */
  private static Progress awaitingSnapshot() {
    var progress = new Progress(LogIndex.of(21), new InternalLimits.Replication(100, 2, 1000));
    progress.rejected(LogIndex.of(20), new LogPosition(Term.of(1), LogIndex.of(3)), 0, LEADER_LOG);
    progress.becomeSnapshot();
    return progress;
  }

  @Test
  @DisplayName("the leader sends no entries to a follower that needs a snapshot")
  void sendsNothing() {
    var progress = awaitingSnapshot();
    assertThat(progress.status().state()).isEqualTo(State.SNAPSHOT);
    assertThat(progress.isAwaitingSnapshot()).isTrue();
    assertThat(progress.maySend()).isFalse();

    progress.heartbeat();
    progress.sent(EntryBatch.EMPTY);
    assertThat(progress.maySend()).isFalse();
    assertThat(progress.next()).isEqualTo(LogIndex.of(4));
  }

  @Test
  @DisplayName("a rejection during a snapshot transfer changes nothing")
  void rejectedDuringSnapshot() {
    var progress = awaitingSnapshot();
    assertThat(
            progress.rejected(
                LogIndex.of(10), new LogPosition(Term.of(1), LogIndex.of(3)), 9, LEADER_LOG))
        .isFalse();
    assertThat(progress.isAwaitingSnapshot()).isTrue();
  }

  @Test
  @DisplayName("after a snapshot is installed, the leader probes at the entry after the snapshot")
  void installed() {
    var progress = awaitingSnapshot();
    progress.installed(LogIndex.of(15));

    assertThat(progress.match()).isEqualTo(LogIndex.of(15));
    assertThat(progress.next()).isEqualTo(LogIndex.of(16));
    assertThat(progress.status().state()).isEqualTo(State.PROBE);
    assertThat(progress.maySend()).isTrue();
  }

  @Test
  @DisplayName("installing a snapshot with a lower index does not decrease the match index")
  void installedOlderSnapshot() {
    var progress = awaitingSnapshot();
    progress.accepted(LogIndex.of(18), 0);
    progress.installed(LogIndex.of(15));

    assertThat(progress.match()).isEqualTo(LogIndex.of(18));
    assertThat(progress.next()).isEqualTo(LogIndex.of(19));
  }

  @Test
  @DisplayName("an acknowledgement of entries does not by itself end a snapshot transfer")
  void acceptedDuringSnapshot() {
    var progress = awaitingSnapshot();
    progress.accepted(LogIndex.of(12), 9);
    assertThat(progress.isAwaitingSnapshot()).isTrue();
    assertThat(progress.next()).isEqualTo(LogIndex.of(13));

    progress.probe();
    assertThat(progress.status().state()).isEqualTo(State.PROBE);
  }
}
