package io.pekkoraft.internal.core.raft.feature.disk;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.requestVoteInTransfer;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.DiskRecovered;
import io.pekkoraft.admin.RaftEvent.DiskStalled;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckDisk;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a peer detects a stalled disk and reacts to it. The disk timeout in these tests is 1
 * second.
 */
class DiskStallDetectorTest {
  private static void checksDiskAfter(PeerUnderTest peer, Duration duration) {
    peer.advanceTime(duration);
    peer.receives(new CheckDisk());
  }

  /** Lets time pass in which each timer is punctual. */
  private static void checksDiskFor(PeerUnderTest peer, Duration duration) {
    for (var left = duration.toMillis(); left > 0; left -= 100) {
      checksDiskAfter(peer, Duration.ofMillis(Math.min(left, 100)));
    }
  }

  private static PeerUnderTest leaderWithDiskStalledForOneSecond() {
    var leader = given().replicatingLeader();
    leader.diskStalls();
    leader.receivesProposal("x");
    checksDiskFor(leader, Duration.ofSeconds(1));
    return leader;
  }

  @Test
  @DisplayName("a leader reports a stalled disk when a write has waited for the disk timeout")
  void reportsAStalledDisk() {
    var leader = given().replicatingLeader();
    leader.diskStalls();
    leader.receivesProposal("x");
    checksDiskFor(leader, Duration.ofMillis(600));
    assertThat(leader.events(DiskStalled.class)).isEmpty();

    checksDiskFor(leader, Duration.ofMillis(400));
    assertThat(leader.events(DiskStalled.class)).hasSize(1);
  }

  @Test
  @DisplayName("a leader with a stalled disk transfers leadership")
  void leaderTransfersLeadership() {
    var leader = leaderWithDiskStalledForOneSecond();
    leader.receives(accepted(P2, 2), accepted(P3, 2));
    assertThat(leader.sent(TimeoutNow.class)).hasSize(1);
  }

  @Test
  @DisplayName("when the disk recovers, a former leader reports the duration of the stall")
  void reportsTheRecovery() {
    var leader = leaderWithDiskStalledForOneSecond();
    leader.receives(accepted(P2, 2), accepted(P3, 2));
    leader.receives(requestVoteInTransfer(P2, 2, at(term(1), index(2))));
    leader.diskRecovers();
    assertThat(leader.events(DiskRecovered.class))
        .extracting(DiskRecovered::duration)
        .containsExactly(Duration.ofSeconds(1));
  }

  @Test
  @DisplayName("a leader with a stalled disk steps down if the transfer fails")
  void leaderStepsDownIfTheTransferFails() {
    var leader = given().replicatingLeader();
    leader.diskStalls();
    leader.receivesProposal("x");
    for (var check = 0; check < 10; check++) {
      leader.heartbeatsFor(Duration.ofMillis(100), accepted(P2, 1), accepted(P3, 1));
      leader.receives(new CheckDisk());
    }

    leader.heartbeatsFor(Duration.ofMillis(400), accepted(P2, 1), accepted(P3, 1));
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  @DisplayName("a follower does not campaign while its disk is stalled")
  void noCandidateWithStalledDisk() {
    var peer = given().inTerm(1).follower();
    peer.receives(append(1, P2, at(term(0), index(0))));
    peer.diskStalls();
    peer.receives(append(1, P2, at(term(0), index(0)), entry(1, "x")));
    checksDiskFor(peer, Duration.ofSeconds(1));
    peer.electionTimerExpires();
    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);

    peer.receives(new TimeoutNow(P2, Term.of(1)));
    assertThat(peer.role()).isEqualTo(Role.FOLLOWER);

    peer.diskRecovers();
    // The peer handled its election timer late, which has extended its election timeout.
    peer.receivesNothingFor(Duration.ofSeconds(3));
    assertThat(peer.role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  @Test
  @DisplayName("a write that takes less than the disk timeout is not reported")
  void slowWriteIsNotReported() {
    var leader = given().leader();
    leader.diskStalls();
    leader.receivesProposal("x");
    checksDiskFor(leader, Duration.ofMillis(999));
    leader.diskRecovers();
    checksDiskFor(leader, Duration.ofMillis(999));
    assertThat(leader.events(DiskStalled.class)).isEmpty();
  }

  @Test
  @DisplayName("a peer whose threads are overloaded does not blame its disk")
  void overloadedThreads() {
    var leader = given().replicatingLeader();
    leader.diskStalls();
    leader.receivesProposal("x");

    checksDiskAfter(leader, Duration.ofMillis(1300));
    checksDiskAfter(leader, Duration.ofMillis(1200));

    assertThat(leader.events(DiskStalled.class)).isEmpty();
  }

  @Test
  @DisplayName("the further time for one write does not delay the check of the next write")
  void extensionEndsWithItsWrite() {
    var leader = given().replicatingLeader();
    leader.diskStalls();
    leader.receivesProposal("x");

    checksDiskAfter(leader, Duration.ofSeconds(2));

    leader.diskRecovers();
    leader.diskStalls();
    leader.receivesProposal("y");
    checksDiskFor(leader, Duration.ofSeconds(1));

    assertThat(leader.events(DiskStalled.class)).hasSize(1);
  }

  @Test
  @DisplayName("a pause of the JVM does not count, even if it ends before the disk timeout")
  void pauseDuringWrite() {
    var leader = given().replicatingLeader();
    leader.diskStalls();
    leader.receivesProposal("x");

    checksDiskAfter(leader, Duration.ofMillis(900));
    checksDiskFor(leader, Duration.ofMillis(800));
    assertThat(leader.status().diskStalled()).isFalse();

    checksDiskFor(leader, Duration.ofMillis(100));
    assertThat(leader.status().diskStalled()).isTrue();
  }

  @Test
  @DisplayName("a pause before a write gives it no further time")
  void pauseBeforeWrite() {
    var leader = given().replicatingLeader();
    leader.receivesProposal("x");
    leader.advanceTime(Duration.ofSeconds(5));
    leader.diskStalls();
    leader.receivesProposal("y");

    checksDiskAfter(leader, Duration.ZERO);
    checksDiskFor(leader, Duration.ofSeconds(1));

    assertThat(leader.status().diskStalled()).isTrue();
  }

  @Test
  @DisplayName("a stalled disk is reported within ten checks, even if every timer is late")
  void lateTimers() {
    var leader = given().replicatingLeader();
    leader.diskStalls();
    leader.receivesProposal("x");

    for (var check = 0; check < 8; check++) {
      checksDiskAfter(leader, Duration.ofMillis(500));
    }
    assertThat(leader.status().diskStalled()).isFalse();

    checksDiskAfter(leader, Duration.ofMillis(500));
    checksDiskAfter(leader, Duration.ofMillis(500));
    assertThat(leader.status().diskStalled()).isTrue();

    leader.diskRecovers();
    assertThat(leader.status().diskStalled()).isFalse();
  }
}
