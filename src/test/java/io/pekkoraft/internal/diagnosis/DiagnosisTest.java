package io.pekkoraft.internal.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Configuration;
import io.pekkoraft.Diagnostic;
import io.pekkoraft.Explanation;
import io.pekkoraft.LogIndex;
import io.pekkoraft.LogPosition;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.RaftStatus.FollowerStatus;
import io.pekkoraft.RaftStatus.FollowerStatus.State;
import io.pekkoraft.RaftStatus.Role;
import io.pekkoraft.Term;
import io.pekkoraft.VersionedConfiguration;
import io.pekkoraft.internal.apply.StateDigestComparison.Difference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class DiagnosisTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");
  private static final Duration LONG = Duration.ofMillis(2100);
  private static final Duration SHORT = Duration.ofMillis(40);
  private static final RaftSettings SETTINGS =
      RaftSettings.create(
          ConfigFactory.parseString("monitoring.lag-threshold = 10, proposals.max-pending = 5")
              .withFallback(ConfigFactory.load("in-memory.conf").getConfig("pekko-raft")));

  private Configuration configuration = Configuration.of(PeerId.setOf("p1", "p2", "p3"));
  private long lastIndex = 100;
  private long commitIndex = 100;
  private long lastApplied = 100;
  private FollowerStatus follower2 = follower(100, State.REPLICATE);
  private Optional<Duration> leaderless = Optional.empty();
  private Duration diskWaits = Duration.ZERO;
  private PeerFacts.Memory memory = new PeerFacts.Memory(1, 2);
  private boolean preparingToStop;
  private boolean incarnationMismatch;
  private Optional<SortedSet<PeerId>> votes = Optional.empty();
  private Optional<LogPosition> receiving = Optional.empty();
  private Duration silence2 = SHORT;
  private Duration silence3 = SHORT;
  private int pending;
  private Optional<PeerId> successor = Optional.empty();
  private List<Difference> differing = List.of();

  private static FollowerStatus follower(long match, State state) {
    return new FollowerStatus(LogIndex.of(match), LogIndex.of(match + 1), state);
  }

  private Explanation leader() {
    var silent = new TreeMap<>(Map.of(P2, silence2, P3, silence3));
    return explained(
        Role.LEADER,
        Optional.of(
            new PeerFacts.LeaderFacts(silent, LogIndex.of(90), pending, successor, differing)));
  }

  private Explanation notLeading(Role role) {
    return explained(role, Optional.empty());
  }

  private Explanation explained(Role role, Optional<PeerFacts.LeaderFacts> leaderFacts) {
    var followers = new TreeMap<PeerId, FollowerStatus>();
    leaderFacts.ifPresent(
        present -> {
          followers.put(P2, follower2);
          followers.put(P3, follower(100, State.REPLICATE));
        });
    var status =
        RaftStatus.recovering(P1, "group")
            .withRole(role)
            .withTerm(Term.of(3))
            .withCommitIndex(LogIndex.of(commitIndex))
            .withLastApplied(LogIndex.of(lastApplied))
            .withLastIndex(LogIndex.of(lastIndex))
            .withFollowers(followers)
            .withConfiguration(new VersionedConfiguration(LogIndex.ZERO, configuration))
            .withIncarnationMismatch(incarnationMismatch);
    return Diagnosis.about(
        new PeerFacts(
            status,
            leaderless,
            diskWaits,
            memory,
            preparingToStop,
            votes,
            receiving,
            leaderFacts,
            List.of(),
            new TreeMap<>()),
        SETTINGS);
  }

  private static void assertBlocked(Explanation explanation, Diagnostic... findings) {
    assertThat(explanation.findings()).containsExactly(findings);
    assertThat(explanation.isProgressing()).isFalse();
  }

  private static void assertProgressing(Explanation explanation, Diagnostic... findings) {
    assertThat(explanation.findings()).containsExactly(findings);
    assertThat(explanation.isProgressing()).isTrue();
  }

  @Test
  @DisplayName("a healthy peer has no diagnostics")
  void healthy() {
    assertProgressing(leader());
    assertProgressing(notLeading(Role.FOLLOWER));
    assertThat(leader().description()).isEqualTo("p1 (LEADER): no problems found");
  }

  @Test
  @DisplayName("a silent follower is reported; a silent majority is reported as a lost quorum")
  void silence() {
    silence3 = LONG;
    assertProgressing(leader(), new Diagnostic.FollowerSilent(P3, LONG));

    silence2 = LONG;
    assertBlocked(leader(), new Diagnostic.NoQuorum(new TreeMap<>(Map.of(P2, LONG, P3, LONG))));
    assertThat(leader().description())
        .isEqualTo(
            "p1 (LEADER) has no quorum: there has been no reply from p2 for 2100 ms, p3 for 2100"
                + " ms");
  }

  @Test
  @DisplayName(
      "in a joint configuration each set of voters needs a majority; learners do not count")
  void joint() {
    configuration =
        Configuration.of(PeerId.setOf("p1", "p2"))
            .withOutgoing(PeerId.setOf("p1"))
            .withLearners(PeerId.setOf("p3"));
    silence2 = LONG;
    silence3 = LONG;

    assertBlocked(
        leader(),
        new Diagnostic.NoQuorum(new TreeMap<>(Map.of(P2, LONG))),
        new Diagnostic.ChangingMembership(PeerId.setOf("p1"), PeerId.setOf("p1", "p2")));
  }

  @Test
  @DisplayName("a lagging follower and one that needs a snapshot are reported")
  void lag() {
    follower2 = follower(89, State.REPLICATE);
    assertProgressing(leader(), new Diagnostic.FollowerLagging(P2, 11, State.REPLICATE));

    follower2 = follower(90, State.REPLICATE);
    assertProgressing(leader());

    follower2 = follower(0, State.SNAPSHOT);
    assertProgressing(leader(), new Diagnostic.SendingSnapshot(P2, 100));
  }

  @Test
  @DisplayName(
      "a leader that accepts no commands reports why: too many pending, a transfer, or no commit"
          + " yet")
  void noCommands() {
    pending = 5;
    assertBlocked(leader(), new Diagnostic.TooManyPending(5));

    pending = 4;
    successor = Optional.of(P2);
    assertBlocked(leader(), new Diagnostic.TransferringLeadership(P2));

    successor = Optional.empty();
    commitIndex = 89;
    lastApplied = 89;
    assertBlocked(leader(), new Diagnostic.NothingCommitted());
  }

  @Test
  @DisplayName(
      "a peer without a leader reports for how long; a candidate reports the missing votes")
  void noLeader() {
    leaderless = Optional.of(LONG);
    assertBlocked(notLeading(Role.FOLLOWER), new Diagnostic.NoLeader(LONG));

    votes = Optional.of(PeerId.setOf("p1"));
    assertBlocked(
        notLeading(Role.CANDIDATE),
        new Diagnostic.NoLeader(LONG),
        new Diagnostic.ElectionUndecided(PeerId.setOf("p2", "p3")));
  }

  @Test
  @DisplayName(
      "a stalled disk, full memory, a snapshot transfer, a backlog and a planned stop are reported")
  void anyPeer() {
    diskWaits = Duration.ofSeconds(1);
    assertBlocked(notLeading(Role.FOLLOWER), new Diagnostic.DiskStalled(diskWaits));

    diskWaits = SHORT;
    memory = new PeerFacts.Memory(2, 2);
    assertBlocked(notLeading(Role.FOLLOWER), new Diagnostic.MemoryFull(2, 2));

    memory = new PeerFacts.Memory(1, 2);
    receiving = Optional.of(LogPosition.of(2, 50));
    assertBlocked(
        notLeading(Role.FOLLOWER), new Diagnostic.ReceivingSnapshot(LogPosition.of(2, 50)));

    receiving = Optional.empty();
    lastApplied = 50;
    preparingToStop = true;
    assertProgressing(
        notLeading(Role.FOLLOWER),
        new Diagnostic.PreparingToStop(),
        new Diagnostic.ApplyingBacklog(50));
  }

  @Test
  @DisplayName("state divergence is reported as blocking, although the group still commits")
  void statesDiffer() {
    differing = List.of(new Difference(P2, LogIndex.of(5), LogIndex.of(9)));
    assertBlocked(leader(), new Diagnostic.StateDiverged(P2, LogIndex.of(5), LogIndex.of(9)));
  }

  @Test
  @DisplayName("a peer that lost its journal and a peer that is not a member are reported")
  void notAMember() {
    incarnationMismatch = true;
    assertBlocked(notLeading(Role.FOLLOWER), new Diagnostic.IncarnationMismatch());

    configuration = Configuration.of(PeerId.setOf("p2", "p3"));
    leaderless = Optional.of(LONG);
    diskWaits = LONG;
    assertBlocked(notLeading(Role.FOLLOWER), new Diagnostic.NotAMember());
  }
}
