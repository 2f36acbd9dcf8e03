package io.pekkoraft.internal.core.raft.feature.timer;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckTimers;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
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
}
