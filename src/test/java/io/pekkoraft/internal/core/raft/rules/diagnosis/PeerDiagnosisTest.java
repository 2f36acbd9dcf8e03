package io.pekkoraft.internal.core.raft.rules.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.common.values.RaftStatusValue.FollowerValue;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts.Difference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PeerDiagnosisTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");

  /** Longer than the election timeout. */
  private static final Duration ABOVE_TIMEOUT = Duration.ofMillis(2100);

  private static final Duration BELOW_TIMEOUT = Duration.ofMillis(40);
  private static final long FIRST_INDEX_OF_TERM = 90;
  private static final PeerSettings SETTINGS =
      PeerSettings.create(
          InternalLimits.allowedIn(
              ConfigFactory.parseString("monitoring.lag-threshold = 10, proposals.max-pending = 5")
                  .withFallback(ConfigFactory.load("in-memory.conf").getConfig("pekko-raft"))));

  private Configuration configuration = Configuration.of(PeerId.setOf("p1", "p2", "p3"));
  private long firstIndex = 1;
  private long lastIndex = 100;
  private long commitIndex = 100;
  private long lastApplied = 100;
  private long catchUpTarget;
  private FollowerStatus p2Status = follower(100, State.REPLICATE);
  private Optional<Duration> leaderlessFor = Optional.empty();

  private PeerFacts.Memory memory = new PeerFacts.Memory(1, 2);
  private boolean preparingToStop;
  private boolean incarnationMismatch;

  private Duration p2SilentFor = BELOW_TIMEOUT;
  private Duration p3SilentFor = BELOW_TIMEOUT;
  private int pendingCommands;

  private List<Difference> stateDifferences = List.of();

  private static FollowerStatus follower(long match, State state) {
    return new FollowerValue(LogIndex.of(match), LogIndex.of(match + 1), state);
  }

  private Explanation explainLeader() {
    var silent = new TreeMap<>(Map.of(P2, p2SilentFor, P3, p3SilentFor));
    return explain(
        Role.LEADER,
        Optional.of(
            new PeerFacts.LeaderFacts(
                silent,
                LogIndex.of(FIRST_INDEX_OF_TERM),
                pendingCommands,
                Optional.empty(),
                stateDifferences,
                PeerId.setOf())));
  }

  private Explanation explainAs(Role role) {
    return explain(role, Optional.empty());
  }

  private Explanation explain(Role role, Optional<PeerFacts.LeaderFacts> leaderFacts) {
    var followers = new TreeMap<PeerId, FollowerStatus>();
    leaderFacts.ifPresent(present -> {
      followers.put(P2, p2Status);
      followers.put(P3, follower(lastIndex, State.REPLICATE));
    });
    var status =
        RaftStatusValue.recovering(P1, "group")
            .withRole(role)
            .withTerm(Term.of(3))
            .withCommitIndex(LogIndex.of(commitIndex))
            .withLastApplied(LogIndex.of(lastApplied))
            .withCatchUpTarget(LogIndex.of(catchUpTarget))
            .withFirstIndex(LogIndex.of(firstIndex))
            .withLastIndex(LogIndex.of(lastIndex))
            .withFollowers(followers)
            .withConfiguration(new VersionedConfiguration(LogIndex.ZERO, configuration))
            .withIncarnationMismatch(incarnationMismatch);
    return PeerDiagnosis.about(
        new PeerFacts(
            status,
            leaderlessFor,
            Duration.ZERO,
            memory,
            preparingToStop,
            Optional.empty(),
            Optional.empty(),
            leaderFacts,
            List.of(),
            new TreeMap<>()),
        SETTINGS);
  }

  private static void assertBlocked(Explanation explanation, Kind... kinds) {
    assertThat(explanation.problems()).extracting(Problem::kind).containsExactly(kinds);
    assertThat(explanation.isProgressing()).isFalse();
  }

  private static void assertProgressing(Explanation explanation, Kind... kinds) {
    assertThat(explanation.problems()).extracting(Problem::kind).containsExactly(kinds);
    assertThat(explanation.isProgressing()).isTrue();
  }

  @Test
  @DisplayName("a healthy peer has no problems")
  void healthy() {
    assertProgressing(explainLeader());
    assertProgressing(explainAs(Role.FOLLOWER));
    assertThat(explainLeader().description()).isEqualTo("p1 (LEADER): no problems found");
  }

  @Test
  @DisplayName(
      "a silent follower is reported; too many silent followers are reported as a lost quorum")
  void silence() {
    p3SilentFor = ABOVE_TIMEOUT;
    assertProgressing(explainLeader(), Kind.FOLLOWER_SILENT);

    p2SilentFor = ABOVE_TIMEOUT;
    assertBlocked(explainLeader(), Kind.NO_QUORUM);
    assertThat(explainLeader().description())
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
    p2SilentFor = ABOVE_TIMEOUT;
    p3SilentFor = ABOVE_TIMEOUT;

    assertBlocked(explainLeader(), Kind.NO_QUORUM, Kind.CHANGING_MEMBERSHIP);
    assertThat(explainLeader().problems().get(0).text()).endsWith("from p2 for 2100 ms");
  }

  @Test
  @DisplayName("a follower is reported as lagging if it is more than lag-threshold entries behind")
  void lag() {
    p2Status = follower(lastIndex - 11, State.REPLICATE);
    assertProgressing(explainLeader(), Kind.FOLLOWER_LAGGING);
    assertThat(explainLeader().description())
        .isEqualTo("p1 (LEADER) has a follower p2 that is 11 entries behind (REPLICATE)");

    p2Status = follower(lastIndex - 10, State.REPLICATE);
    assertProgressing(explainLeader());
  }

  /** A restore takes the first index of a group from the wall clock. */
  private void restoreGroup(long entriesSince) {
    firstIndex = 633_821_271_950_000L;
    lastIndex = firstIndex + entriesSince - 1;
    commitIndex = lastIndex;
    lastApplied = lastIndex;
  }

  @Test
  @DisplayName("the indexes that a restore has skipped do not count as the lag of a follower")
  void lagAfterRestore() {
    p2Status = follower(0, State.PROBE);
    restoreGroup(10);
    assertProgressing(explainLeader());

    restoreGroup(92);
    // The follower may have most of these entries from the previous leader.
    assertThat(explainLeader().description())
        .endsWith("has acknowledged none of the 92 entries in the leader's log (PROBE)");

    p2Status = follower(0, State.SNAPSHOT);
    assertThat(explainLeader().description())
        .endsWith("needs entries that the leader no longer has, and gets a snapshot");
  }

  @Test
  @DisplayName("a peer that lacks the snapshot of a restored group does not count skipped indexes")
  void catchingUpAfterRestore() {
    restoreGroup(5);
    lastApplied = 0;
    catchUpTarget = commitIndex;

    assertThat(explainAs(Role.FOLLOWER).problems())
        .extracting(it -> it.text())
        .containsExactly("is catching up: it has applied index 0, and must reach " + commitIndex);
  }

  @Test
  @DisplayName("a leader reports that it is sending a snapshot to a follower")
  void sendingSnapshot() {
    p2Status = follower(0, State.SNAPSHOT);
    assertProgressing(explainLeader(), Kind.FOLLOWER_NEEDS_SNAPSHOT);
  }

  @Test
  @DisplayName("a leader is blocked when its pending commands reach max-pending")
  void tooManyPending() {
    pendingCommands = 5;
    assertBlocked(explainLeader(), Kind.TOO_MANY_PENDING);

    pendingCommands = 4;
    assertProgressing(explainLeader());
  }

  @Test
  @DisplayName("a leader is blocked until it has committed an entry of its term")
  void nothingCommitted() {
    commitIndex = FIRST_INDEX_OF_TERM - 1;
    lastApplied = commitIndex;
    assertBlocked(explainLeader(), Kind.NOTHING_COMMITTED);
  }

  @Test
  @DisplayName("a peer is blocked when its share of the memory budget is used up")
  void memoryFull() {
    memory = new PeerFacts.Memory(2, 2);
    assertBlocked(explainAs(Role.FOLLOWER), Kind.MEMORY_FULL);
  }

  @Test
  @DisplayName("a planned stop and a backlog of unapplied entries are reported, but are no errors")
  void noObstacles() {
    lastApplied = 50;
    preparingToStop = true;
    assertProgressing(explainAs(Role.FOLLOWER), Kind.APPLY_BACKLOG, Kind.PREPARING_TO_STOP);
  }

  @Test
  @DisplayName("state divergence is reported as an error, although the group still commits")
  void statesDiffer() {
    stateDifferences = List.of(new Difference(P2, LogIndex.of(5), LogIndex.of(9)));
    assertBlocked(explainLeader(), Kind.STATE_DIVERGED);
  }

  @Test
  @DisplayName(
      "a peer that is not a member reports that instead of problems with its journal or leader")
  void notAMember() {
    configuration = Configuration.of(PeerId.setOf("p2", "p3"));
    incarnationMismatch = true;
    leaderlessFor = Optional.of(ABOVE_TIMEOUT);

    assertBlocked(explainAs(Role.FOLLOWER), Kind.NOT_A_MEMBER);
  }
}
