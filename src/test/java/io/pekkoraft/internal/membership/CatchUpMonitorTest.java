package io.pekkoraft.internal.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.membership.CatchUpMonitor.Limits;
import io.pekkoraft.internal.membership.CatchUpMonitor.Verdict;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Rounds of replication in which a new peer catches up (thesis §4.2.1). */
class CatchUpMonitorTest {
  private static final Limits LIMITS = new Limits(3, 100, 1_000);

  private final CatchUpMonitor monitor = new CatchUpMonitor(LogIndex.of(10), 0, LIMITS);

  private Verdict at(long now, long matched, long last) {
    return monitor.check(LogIndex.of(matched), 0, LogIndex.of(last), now);
  }

  private Verdict withSnapshot(long now, double snapshotShare, long matched) {
    return monitor.check(LogIndex.of(matched), snapshotShare, LogIndex.of(20), now);
  }

  @Test
  @DisplayName("a peer has caught up after one short round")
  void shortRound() {
    assertThat(at(50, 9, 12)).isEqualTo(Verdict.NOT_YET);
    assertThat(at(90, 10, 12)).isEqualTo(Verdict.CAUGHT_UP);
  }

  @Test
  @DisplayName(
      "a peer has not caught up after a long round; the next round ends at the current end of the"
          + " log")
  void longRound() {
    assertThat(at(500, 10, 20)).isEqualTo(Verdict.NOT_YET);
    assertThat(at(550, 19, 25)).isEqualTo(Verdict.NOT_YET);
    assertThat(at(580, 20, 25)).isEqualTo(Verdict.CAUGHT_UP);
  }

  @Test
  @DisplayName("a peer that falls behind again no longer counts as caught up")
  void fallsBehind() {
    assertThat(at(50, 10, 20)).isEqualTo(Verdict.CAUGHT_UP);
    assertThat(at(149, 15, 30)).isEqualTo(Verdict.CAUGHT_UP);
    assertThat(at(151, 16, 31)).isEqualTo(Verdict.NOT_YET);
  }

  @Test
  @DisplayName("a peer is too slow after the maximum number of long rounds")
  void tooManyRounds() {
    assertThat(at(200, 10, 20)).isEqualTo(Verdict.NOT_YET);
    assertThat(at(400, 20, 30)).isEqualTo(Verdict.NOT_YET);
    assertThat(at(600, 30, 40)).isEqualTo(Verdict.TOO_SLOW);
  }

  @Test
  @DisplayName("a peer is too slow if it makes no progress for longer than the timeout")
  void noProgress() {
    assertThat(at(900, 5, 20)).isEqualTo(Verdict.NOT_YET);
    assertThat(at(1_900, 5, 20)).isEqualTo(Verdict.NOT_YET);
    assertThat(at(1_901, 5, 20)).isEqualTo(Verdict.TOO_SLOW);
  }

  @Test
  @DisplayName("a peer is too slow if its snapshot transfer starts again repeatedly")
  void lostSnapshots() {
    for (var now = 0; now < 600; now += 200) {
      assertThat(withSnapshot(now, 0.9, 0)).isEqualTo(Verdict.NOT_YET);
      assertThat(withSnapshot(now + 100, 0.1, 0))
          .isEqualTo(now < 400 ? Verdict.NOT_YET : Verdict.TOO_SLOW);
    }
  }

  @Test
  @DisplayName("a snapshot transfer that ends with the installation does not count as restarted")
  void installed() {
    for (var matched = 1; matched < 9; matched++) {
      assertThat(withSnapshot(matched, 0.9, matched - 1)).isEqualTo(Verdict.NOT_YET);
      assertThat(withSnapshot(matched, 0, matched)).isEqualTo(Verdict.NOT_YET);
    }
  }
}
