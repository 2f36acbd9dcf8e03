package io.pekkoraft.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LeaderCacheTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");

  private final LeaderCache cache = new LeaderCache(() -> List.of(P1, P2, P3), 20, 1000);

  private void asks(long now, PeerId peer) {
    assertThat(cache.peerToAsk(now)).contains(peer);
    cache.sent(now);
  }

  private void asksNone(long now) {
    assertThat(cache.peerToAsk(now)).isEmpty();
  }

  @Test
  @DisplayName(
      "one request at a time searches for the leader; once the leader is found, all requests are"
          + " sent to it")
  void oneProbe() {
    asks(0, P1);
    asksNone(1);
    assertThat(cache.markLeader(P1)).isTrue();
    asks(2, P1);
    asks(2, P1);
    assertThat(cache.markLeader(P1)).isFalse();
  }

  @Test
  @DisplayName(
      "a leader hint is followed at once; without one, the next peer is asked after the backoff")
  void hints() {
    asks(0, P1);
    cache.doesNotLead(P1, Optional.of(P3), 1);
    asks(1, P3);
    cache.doesNotLead(P3, Optional.empty(), 2);
    asksNone(21);
    asks(22, P1);
    cache.doesNotLead(P1, Optional.of(PeerId.of("unknown")), 22);
    asksNone(22);
    asks(42, P2);
  }

  @Test
  @DisplayName("leader hints are not followed forever if peers name each other as the leader")
  void circle() {
    asks(0, P1);
    cache.doesNotLead(P1, Optional.of(P2), 0);
    asks(0, P2);
    cache.doesNotLead(P2, Optional.of(P1), 0);
    asks(0, P1);
    cache.doesNotLead(P1, Optional.of(P2), 0);
    asks(0, P2);
    cache.doesNotLead(P2, Optional.of(P1), 0);
    asksNone(19);
    asks(20, P3);
  }

  @Test
  @DisplayName("late replies of other peers do not change the known leader")
  void lateReplies() {
    cache.markLeader(P2);
    cache.doesNotLead(P1, Optional.of(P3), 0);
    cache.markSilent(P3, 0);
    cache.mayHaveSteppedDown(P1, 0);
    asks(0, P2);
    asks(0, P2);
  }

  @Test
  @DisplayName("an overloaded peer is not taken for the leader, and an overloaded leader is kept")
  void overloaded() {
    asks(0, P1);
    assertThat(cache.overloaded(P1, 0)).isTrue();
    assertThat(cache.known()).isEmpty();
    asks(0, P2);
    cache.markLeader(P2);
    assertThat(cache.overloaded(P2, 0)).isFalse();
    assertThat(cache.known()).contains(P2);
  }

  @Test
  @DisplayName("silent peers are skipped; if all are silent, the client waits")
  void silence() {
    asks(0, P1);
    cache.markSilent(P1, 0);
    asks(0, P2);
    cache.markSilent(P2, 0);
    asks(0, P3);
    cache.markSilent(P3, 0);
    asksNone(19);
    asks(20, P1);
  }

  @Test
  @DisplayName("after a probe without a reply, the next peer is asked")
  void lostProbe() {
    asks(0, P1);
    asksNone(999);
    asks(1000, P2);
  }

  @Test
  @DisplayName("a probe that was not sent does not delay the next one")
  void notSent() {
    assertThat(cache.peerToAsk(0)).contains(P1);
    asks(0, P1);
  }

  @Test
  @DisplayName(
      "after a change of the leader, one request at a time is sent to the new one as a probe")
  void changed() {
    cache.markLeader(P1);
    cache.changed(Optional.of(P3), 5);
    assertThat(cache.known()).isEmpty();
    asks(5, P3);
    asksNone(5);
    cache.changed(Optional.empty(), 6);
    asks(6, P1);
  }

  @Test
  @DisplayName("a leader that has stepped down is asked for its successor")
  void steppedDown() {
    cache.markLeader(P2);
    cache.mayHaveSteppedDown(P2, 5);
    asks(5, P2);
    asksNone(5);
  }
}
