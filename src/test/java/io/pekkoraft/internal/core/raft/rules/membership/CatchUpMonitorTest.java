package io.pekkoraft.internal.core.raft.rules.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.rules.membership.CatchUpMonitor.Limits;
import io.pekkoraft.internal.core.raft.rules.membership.CatchUpMonitor.Verdict;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests when a new voter counts as caught up (thesis §4.2.1). All times are in nanoseconds. */
class CatchUpMonitorTest {
  /**
   * A round is slow above 100 ns. A peer is too slow after 3 slow rounds or 1000 ns without
   * progress.
   */
  private static final Limits LIMITS = new Limits(3, 100, 1_000);

  /** The first round begins at time 0 and ends when the peer has stored index 10. */
  private final CatchUpMonitor monitor = new CatchUpMonitor(LogIndex.of(10), 0, LIMITS);

  /** The peer's match index and the leader's last index. */
  private record Indexes(LogIndex matched, LogIndex last) {
    Indexes outOf(long lastIndex) {
      return new Indexes(matched, LogIndex.of(lastIndex));
    }
  }

  private static Indexes matched(long index) {
    return new Indexes(LogIndex.of(index), LogIndex.of(index));
  }

  private Verdict verdictAt(long now, Indexes indexes) {
    return monitor.check(indexes.matched(), 0, indexes.last(), now);
  }

  private Verdict verdictWithSnapshot(long now, double snapshotFraction, long matched) {
    return monitor.check(LogIndex.of(matched), snapshotFraction, LogIndex.of(20), now);
  }

  @Test
  @DisplayName("a peer has caught up after one fast round")
  void fastRound() {
    assertThat(verdictAt(50, matched(9).outOf(12))).isEqualTo(Verdict.NOT_YET);
    assertThat(verdictAt(90, matched(10).outOf(12))).isEqualTo(Verdict.CAUGHT_UP);
  }

  @Test
  @DisplayName(
      "a peer has not caught up after a slow round; the next round ends at the current end of the"
          + " log")
  void slowRound() {
    assertThat(verdictAt(500, matched(10).outOf(20))).isEqualTo(Verdict.NOT_YET);
    assertThat(verdictAt(550, matched(19).outOf(25))).isEqualTo(Verdict.NOT_YET);
    assertThat(verdictAt(580, matched(20).outOf(25))).isEqualTo(Verdict.CAUGHT_UP);
  }

  @Test
  @DisplayName("a peer that falls behind again no longer counts as caught up")
  void fallsBehind() {
    assertThat(verdictAt(50, matched(10).outOf(20))).isEqualTo(Verdict.CAUGHT_UP);
    assertThat(verdictAt(149, matched(15).outOf(30))).isEqualTo(Verdict.CAUGHT_UP);
    assertThat(verdictAt(151, matched(16).outOf(31))).isEqualTo(Verdict.NOT_YET);
  }

  @Test
  @DisplayName("a peer is too slow after the maximum number of slow rounds")
  void tooManyRounds() {
    assertThat(verdictAt(200, matched(10).outOf(20))).isEqualTo(Verdict.NOT_YET);
    assertThat(verdictAt(400, matched(20).outOf(30))).isEqualTo(Verdict.NOT_YET);
    assertThat(verdictAt(600, matched(30).outOf(40))).isEqualTo(Verdict.TOO_SLOW);
  }

  @Test
  @DisplayName("a peer is too slow if it makes no progress for longer than the timeout")
  void noProgress() {
    assertThat(verdictAt(900, matched(5).outOf(20))).isEqualTo(Verdict.NOT_YET);
    assertThat(verdictAt(1_900, matched(5).outOf(20))).isEqualTo(Verdict.NOT_YET);
    assertThat(verdictAt(1_901, matched(5).outOf(20))).isEqualTo(Verdict.TOO_SLOW);
  }

  @Test
  @DisplayName("a peer is too slow if its snapshot transfer restarts repeatedly")
  void restartedTransfers() {
    for (var now = 0; now < 600; now += 200) {
      assertThat(verdictWithSnapshot(now, 0.9, 0)).isEqualTo(Verdict.NOT_YET);
      assertThat(verdictWithSnapshot(now + 100, 0.1, 0))
          .isEqualTo(now < 400 ? Verdict.NOT_YET : Verdict.TOO_SLOW);
    }
  }

  @Test
  @DisplayName("a completed snapshot transfer does not count as restarted")
  void installed() {
    for (var matched = 1; matched < 9; matched++) {
      assertThat(verdictWithSnapshot(matched, 0.9, matched - 1)).isEqualTo(Verdict.NOT_YET);
      assertThat(verdictWithSnapshot(matched, 0, matched)).isEqualTo(Verdict.NOT_YET);
    }
  }
}
