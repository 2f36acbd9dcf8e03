package io.pekkoraft.internal.core.raft.feature.digest;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.core.common.digest.StateFingerprint;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts.Difference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StateDigestComparisonTest {
  private static final PeerId LEADER = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");
  private static final long DIGEST_A = 7;
  private static final long DIGEST_B = 8;
  private static final long DIVERGED_DIGEST = 1;

  private final StateDigestComparison comparison = new StateDigestComparison(LEADER);

  private List<Difference> add(PeerId peer, LogIndex index, long digest) {
    return add(peer, index, StateFingerprint.of(digest));
  }

  private List<Difference> add(PeerId peer, LogIndex index, StateFingerprint fingerprint) {
    return comparison.add(
        new PeerMessage.StateReport(peer, Term.of(1), Incarnation.of(1), index, fingerprint));
  }

  private Optional<Divergence> decide(Duration now) {
    return comparison.decide(Configuration.of(List.of(LEADER, P2, P3)), _ -> true, now.toNanos());
  }

  private static List<PeerId> peersOf(Optional<Divergence> divergence) {
    return divergence.orElseThrow().outvoted().stream().map(StateHolder::peer).toList();
  }

  @Test
  @DisplayName("a leader outside the majority is outvoted, once")
  void leaderOutvoted() {
    add(LEADER, at(5), DIVERGED_DIGEST);
    add(P2, at(5), DIGEST_A);
    assertThat(decide(Duration.ZERO)).isEmpty();

    add(P3, at(5), DIGEST_A);
    var divergence = decide(Duration.ZERO);
    assertThat(peersOf(divergence)).containsExactly(LEADER);
    assertThat(divergence.orElseThrow().hasMajority()).isTrue();

    comparison.decided(divergence.orElseThrow(), at(8));
    add(P2, at(7), DIGEST_A);
    add(P3, at(7), DIGEST_A);
    add(LEADER, at(7), DIVERGED_DIGEST);
    assertThat(decide(Duration.ZERO)).isEmpty();
  }

  @Test
  @DisplayName("without a majority, the peers that differ are outvoted after a wait, and no other")
  void noMajority() {
    add(LEADER, at(5), DIGEST_A);
    add(P2, at(5), DIGEST_B);
    assertThat(decide(Duration.ZERO)).isEmpty();
    assertThat(decide(StateDigestComparison.MAX_WAIT.minusNanos(1))).isEmpty();

    var divergence = decide(StateDigestComparison.MAX_WAIT);
    assertThat(peersOf(divergence)).containsExactly(LEADER, P2);
    assertThat(divergence.orElseThrow().hasMajority()).isFalse();
  }

  @Test
  @DisplayName("a peer whose state classes have other fields is not outvoted")
  void otherRelease() {
    add(LEADER, at(5), new StateFingerprint(DIGEST_A, Map.of(1L, 1L), Map.of()));
    add(P2, at(5), new StateFingerprint(DIGEST_A, Map.of(1L, 1L), Map.of()));

    assertThat(add(P3, at(5), new StateFingerprint(DIGEST_B, Map.of(1L, 2L), Map.of()))).isEmpty();
    assertThat(decide(Duration.ZERO)).isEmpty();
  }

  @Test
  @DisplayName("a learner that differs is outvoted, but outvotes no voter")
  void learner() {
    var members = Configuration.of(List.of(LEADER, P2)).withLearners(PeerId.setOf("p3"));
    add(LEADER, at(5), DIGEST_A);
    add(P3, at(5), DIGEST_B);

    assertThat(peersOf(comparison.decide(members, _ -> false, 0))).containsExactly(P3);
  }

  @Test
  @DisplayName("reports from before a repair outvote nobody")
  void beforeRepair() {
    add(LEADER, at(5), DIVERGED_DIGEST);
    comparison.restartAt(at(6));
    add(LEADER, at(5), DIVERGED_DIGEST);
    add(P2, at(5), DIGEST_A);
    add(P3, at(5), DIGEST_A);

    assertThat(decide(Duration.ZERO)).isEmpty();
  }

  private static LogIndex at(long index) {
    return LogIndex.of(index);
  }

  @Test
  @DisplayName(
      "a follower whose digest differs from the leader's at the same index is reported once")
  void differs() {
    assertThat(add(P2, at(5), DIGEST_A)).isEmpty();
    assertThat(add(LEADER, at(5), DIGEST_A)).isEmpty();
    assertThat(add(LEADER, at(9), DIGEST_B)).isEmpty();

    var difference = new Difference(P2, at(5), at(9));
    assertThat(add(P2, at(9), DIVERGED_DIGEST)).containsExactly(difference);
    assertThat(add(P3, at(9), DIGEST_B)).isEmpty();

    add(LEADER, at(12), DIGEST_B);
    assertThat(add(P2, at(12), DIVERGED_DIGEST)).isEmpty();
    assertThat(comparison.differences()).containsExactly(difference);
  }

  @Test
  @DisplayName("a follower's digest that arrives before the leader's is compared later")
  void followerFirst() {
    add(P2, at(5), DIVERGED_DIGEST);
    add(P3, at(5), DIGEST_A);
    assertThat(add(LEADER, at(5), DIGEST_A))
        .containsExactly(new Difference(P2, LogIndex.ZERO, at(5)));
  }

  @Test
  @DisplayName("a digest is not compared if the leader's digest at that index is missing")
  void leaderDigestMissing() {
    add(LEADER, at(5), DIGEST_A);

    assertThat(add(P2, at(6), DIVERGED_DIGEST)).isEmpty();
    assertThat(comparison.differences()).isEmpty();
  }

  @Test
  @DisplayName(
      "a digest is not compared if newer digests have replaced the leader's digest at that index")
  void leaderDigestDiscarded() {
    add(LEADER, at(5), DIGEST_A);
    for (var index = 10; index < 20; index++) {
      add(LEADER, at(index), DIGEST_A);
    }
    assertThat(add(P2, at(5), DIVERGED_DIGEST)).isEmpty();
    assertThat(comparison.differences()).isEmpty();
  }

  @Test
  @DisplayName(
      "a follower whose state equals the leader's again is no longer reported, even if an older"
          + " digest arrives later")
  void equalAgain() {
    add(LEADER, at(5), DIGEST_A);
    add(LEADER, at(6), DIGEST_B);
    assertThat(add(P2, at(5), DIVERGED_DIGEST)).hasSize(1);

    add(P2, at(6), DIGEST_B);
    assertThat(comparison.differences()).isEmpty();
    assertThat(add(P2, at(5), DIVERGED_DIGEST)).isEmpty();
    assertThat(comparison.differences()).isEmpty();
  }
}
