package io.pekkoraft.internal.core.group.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LeaderCacheTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");

  private static final long BACKOFF_NANOS = 20;
  private static final long REPLY_TIMEOUT_NANOS = 1000;

  private final LeaderCache cache = new LeaderCache(() -> List.of(P1, P2, P3), BACKOFF_NANOS);

  private void assertAsks(long now, PeerId peer) {
    assertThat(cache.peerToAsk(now)).contains(peer);
    cache.requestSent(now, Duration.ofNanos(REPLY_TIMEOUT_NANOS));
  }

  private void assertWaits(long now) {
    assertThat(cache.peerToAsk(now)).isEmpty();
  }

  @Test
  @DisplayName(
      "one request at a time searches for the leader; once the leader is found, all requests are"
          + " sent to it")
  void oneProbe() {
    assertAsks(0, P1);
    assertWaits(1);
    assertThat(cache.markLeader(P1)).isTrue();
    assertAsks(2, P1);
    assertAsks(2, P1);
    assertThat(cache.markLeader(P1)).isFalse();
  }

  @Test
  @DisplayName(
      "a leader hint is followed at once; without one, the next peer is asked after the backoff")
  void hints() {
    assertAsks(0, P1);
    cache.doesNotLead(P1, Optional.of(P3), 1);
    assertAsks(1, P3);
    cache.doesNotLead(P3, Optional.empty(), 2);
    assertWaits(2 + BACKOFF_NANOS - 1);
    assertAsks(2 + BACKOFF_NANOS, P1);
  }

  @Test
  @DisplayName("a leader hint that names an unknown peer is ignored")
  void unknownHint() {
    assertAsks(0, P1);
    cache.doesNotLead(P1, Optional.of(PeerId.of("unknown")), 0);
    assertWaits(0);
    assertAsks(BACKOFF_NANOS, P2);
  }

  @Test
  @DisplayName("leader hints are not followed forever if peers name each other as the leader")
  void hintCycle() {
    assertAsks(0, P1);
    cache.doesNotLead(P1, Optional.of(P2), 0);
    assertAsks(0, P2);
    cache.doesNotLead(P2, Optional.of(P1), 0);
    assertAsks(0, P1);
    cache.doesNotLead(P1, Optional.of(P2), 0);
    assertAsks(0, P2);
    cache.doesNotLead(P2, Optional.of(P1), 0);
    assertWaits(BACKOFF_NANOS - 1);
    assertAsks(BACKOFF_NANOS, P3);
  }

  @Test
  @DisplayName("late replies of other peers do not change the known leader")
  void lateReplies() {
    cache.markLeader(P2);
    cache.doesNotLead(P1, Optional.of(P3), 0);
    cache.markSilent(P3, 0);
    cache.mayHaveSteppedDown(P1, 0);
    assertAsks(0, P2);
    assertAsks(0, P2);
  }

  @Test
  @DisplayName(
      "an overloaded peer does not become the cached leader, but an overloaded leader stays cached")
  void overloaded() {
    assertAsks(0, P1);
    assertThat(cache.markOverloaded(P1, 0)).isTrue();
    assertThat(cache.known()).isEmpty();
    assertAsks(0, P2);
    cache.markLeader(P2);
    assertThat(cache.markOverloaded(P2, 0)).isFalse();
    assertThat(cache.known()).contains(P2);
  }

  @Test
  @DisplayName("silent peers are skipped; if all are silent, the next probe waits for the backoff")
  void silence() {
    assertAsks(0, P1);
    cache.markSilent(P1, 0);
    assertAsks(0, P2);
    cache.markSilent(P2, 0);
    assertAsks(0, P3);
    cache.markSilent(P3, 0);
    assertWaits(BACKOFF_NANOS - 1);
    assertAsks(BACKOFF_NANOS, P1);
  }

  @Test
  @DisplayName("after a probe without a reply, the next peer is asked")
  void lostProbe() {
    assertAsks(0, P1);
    assertWaits(REPLY_TIMEOUT_NANOS - 1);
    assertAsks(REPLY_TIMEOUT_NANOS, P2);
  }

  @Test
  @DisplayName("a probe that was not sent does not delay the next one")
  void notSent() {
    assertThat(cache.peerToAsk(0)).contains(P1);
    assertAsks(0, P1);
  }

  @Test
  @DisplayName("a leader that may have stepped down receives the next probe")
  void steppedDown() {
    cache.markLeader(P2);
    cache.mayHaveSteppedDown(P2, 5);
    assertAsks(5, P2);
    assertWaits(5);
  }
}
