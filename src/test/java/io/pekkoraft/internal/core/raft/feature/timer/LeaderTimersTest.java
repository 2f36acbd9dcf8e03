package io.pekkoraft.internal.core.raft.feature.timer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckTimers;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.role.SnapshotDsl;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.apply.TimerChanges;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeaderTimersTest {
  @ParameterizedTest(name = "after {0} s")
  @ValueSource(ints = {1, 60}) // The check finds nothing to do, or appends a stamp.
  @DisplayName("a timer fires if a jump of manual time passes it while the leader checks timers")
  void jumpDuringCheck(int seconds) {
    var leader = given().underManualTime().leader();
    leader.receivesProposal("later");
    leader.receives(accepted(P2, leader.lastIndex()));
    leader.advanceTime(Duration.ofSeconds(seconds));

    leader.advanceTimeAfterNextReading(Duration.ofHours(1));
    leader.receives(new CheckTimers());

    var reply = leader.receivesProposal("next");
    leader.receives(accepted(P2, leader.lastIndex()));
    assertThat(reply.receiveMessage().getValue()).isEqualTo("later,due,next");
  }

  @Test
  @DisplayName("the entry of a timer has the command, unless that exceeds max-command-size")
  void commandInEntry() {
    var small = new TextCodec().encode(new Text("ring"));
    var large = new TextCodec().encode(new Text("x".repeat(1 << 20)));
    var timers =
        TimerTable.EMPTY
            .with(new Timer("small", LogIndex.of(1), 60_000, small))
            .with(new Timer("large", LogIndex.of(1), 60_001, large));
    var position = new LogPosition(Term.of(1), LogIndex.of(1));
    var state = new State("", new SessionTable().encode(), RuntimeState.INITIAL.withTimers(timers));
    var leader =
        given()
            .inTerm(1)
            .withSnapshot(SnapshotDsl.snapshot(position, ""), state, position)
            .withSettings("proposals.max-command-size = 1 KiB")
            .underManualTime()
            .replicatingLeader();

    leader.advanceTime(Duration.ofMinutes(2));
    leader.receives(new CheckTimers());

    assertThat(leader.sentTo(P2, AppendEntries.class))
        .flatMap(request -> request.entries().entries())
        .filteredOn(entry -> entry.kind() == LogEntry.Kind.TIMER)
        .extracting(TimerEntry::commandOf)
        .containsExactly(Optional.of(small), Optional.empty());
  }

  @Test
  @DisplayName("while the pending timers are too large, they fire, but commands are rejected")
  void tooManyBytes() {
    var large = Bytes.wrap(new byte[1 << 19]);
    var due = new TextCodec().encode(new Text("x".repeat(1 << 20)));
    var timers = TimerTable.EMPTY.with(new Timer("due", LogIndex.of(1), 60_000, due));
    for (var i = 0; timers.bytes() <= TimerChanges.MAX_TOTAL_BYTES; i++) {
      timers = timers.with(new Timer("later" + i, LogIndex.of(1), Integer.MAX_VALUE, large));
    }
    var position = new LogPosition(Term.of(1), LogIndex.of(1));
    var state = new State("", new SessionTable().encode(), RuntimeState.INITIAL.withTimers(timers));
    var leader =
        given()
            .inTerm(1)
            .withSnapshot(SnapshotDsl.snapshot(position, ""), state, position)
            .underManualTime()
            .replicatingLeader();
    var lastIndex = leader.lastIndex();

    assertThat(leader.receivesProposal("a").receiveMessage().getError())
        .isInstanceOf(Overloaded.class)
        .hasMessageContainingAll(
            "pending timers",
            timers.bytes() + " bytes",
            "until timers with "
                + (timers.bytes() - TimerChanges.MAX_TOTAL_BYTES)
                + " bytes have fired",
            "The next timer is due in ");
    assertThat(leader.lastIndex()).isEqualTo(lastIndex);

    leader.advanceTime(Duration.ofMinutes(2));
    leader.receives(new CheckTimers());
    leader.receives(accepted(P2, leader.term(), leader.lastIndex()));
    var reply = leader.receivesProposal("b");
    leader.receives(accepted(P2, leader.term(), leader.lastIndex()));

    assertThat(reply.receiveMessage().getValue()).endsWith("x,b");
  }
}
