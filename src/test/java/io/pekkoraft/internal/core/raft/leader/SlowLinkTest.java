package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.rejected;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests replication to a follower whose network link is so slow that transmitting one message takes
 * several heartbeat intervals.
 */
class SlowLinkTest {
  private static final String LARGE = "x".repeat(100_000);

  private static List<AppendEntries> heartbeat(PeerUnderTest leader) {
    leader.clearOutput();
    leader.heartbeats();
    return leader.sentTo(P2, AppendEntries.class);
  }

  /** The probe follows index 1. */
  private static PeerUnderTest leaderWithLargeProbe() {
    var leader = given().replicatingLeader();
    leader.receivesProposal(LARGE);
    var round = heartbeat(leader).get(0).round();
    leader.receives(
        inRound(round, accepted(P3, 2)), inRound(round, rejected(P2, 2, at(term(1), index(1)))));
    assertThat(leader.status().followers().get(P2).state()).isEqualTo(State.PROBE);
    return leader;
  }

  @Test
  @DisplayName("heartbeats do not repeat a large probe, but an answered one shows its loss")
  void sendsLargeProbeOnce() {
    var leader = leaderWithLargeProbe();

    var sent = heartbeat(leader);
    assertThat(sent).allMatch(message -> message.entries().isEmpty());

    leader.receives(inRound(sent.get(0).round(), accepted(P2, 1)));
    assertThat(leader.sentTo(P2, AppendEntries.class))
        .anyMatch(message -> !message.entries().isEmpty());
  }

  @Test
  @DisplayName("a follower gets out-of-band heartbeats only while many bytes are in flight")
  void sendsOutOfBandHeartbeats() {
    var leader = given().replicatingLeader();
    leader.receivesProposal(LARGE);
    assertThat(heartbeat(leader)).anyMatch(AppendEntries::mayOvertake);

    leader.receives(accepted(P2, 2));
    assertThat(heartbeat(leader)).noneMatch(AppendEntries::mayOvertake);
  }

  @Test
  @DisplayName("the reply to an out-of-band heartbeat does not end probing")
  void keepsProbing() {
    var leader = leaderWithLargeProbe();

    leader.receives(inRound(heartbeat(leader).get(0).round(), accepted(P2, 0)));

    assertThat(leader.status().followers().get(P2).state()).isEqualTo(State.PROBE);
  }

  @Test
  @DisplayName("a follower answers an out-of-band heartbeat, and neither drops nor commits entries")
  void followerAnswers() {
    var follower = given().inTerm(2).withEntriesOfTerms(1, 1).follower();

    follower.receives(inRound(7, append(2, P2, LogPosition.ORIGIN, 2)));

    assertThat(follower.sent(AppendAccepted.class))
        .extracting(AppendAccepted::round)
        .containsExactly(7L);
    assertThat(follower.lastIndex()).isEqualTo(2);
    assertThat(follower.commitIndex()).isZero();
  }
}
