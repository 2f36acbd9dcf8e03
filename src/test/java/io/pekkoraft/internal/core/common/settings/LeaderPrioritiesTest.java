package io.pekkoraft.internal.core.common.settings;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LeaderPrioritiesTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");
  private static final Set<PeerId> VOTERS = PeerId.setOf("p1", "p2", "p3");
  private static final LeaderPriorities NO_PRIORITIES = new LeaderPriorities(new TreeMap<>());
  private static final LeaderPriorities P1_THEN_P2 =
      new LeaderPriorities(new TreeMap<>(Map.of(P1, 2, P2, 1)));

  @Test
  @DisplayName("without priorities all peers are equal, and none is preferred")
  void noPriorities() {
    assertThat(VOTERS).allMatch(peer -> NO_PRIORITIES.rank(peer, VOTERS) == 0);
    assertThat(NO_PRIORITIES.preferredTo(P3, VOTERS)).isEmpty();
  }

  @Test
  @DisplayName("the rank of a peer is the number of voters with a higher priority")
  void rank() {
    assertThat(P1_THEN_P2.rank(P1, VOTERS)).isZero();
    assertThat(P1_THEN_P2.rank(P2, VOTERS)).isEqualTo(1);
    assertThat(P1_THEN_P2.rank(P3, VOTERS)).isEqualTo(2);
    assertThat(P1_THEN_P2.rank(P3, PeerId.setOf("p3", "p4"))).isZero();
  }

  @Test
  @DisplayName(
      "the peer with the highest priority is preferred; with equal priorities the current leader"
          + " stays")
  void preferred() {
    assertThat(P1_THEN_P2.preferredTo(P3, VOTERS)).contains(P1);
    assertThat(P1_THEN_P2.preferredTo(P3, PeerId.setOf("p2", "p3"))).contains(P2);
    assertThat(P1_THEN_P2.preferredTo(P1, VOTERS)).isEmpty();
    var equal = new LeaderPriorities(new TreeMap<>(Map.of(P1, 1, P2, 1, P3, -1)));
    assertThat(equal.preferredTo(P2, VOTERS)).isEmpty();
    assertThat(equal.preferredTo(P3, VOTERS)).contains(P1);
  }

  @Test
  @DisplayName("the settings name peers by their ids, which may contain dots")
  void settings() {
    var config =
        ConfigFactory.parseString(
                "leadership { priorities { p1 = 2, node.b = 1 }, return-leadership-after = 5s }")
            .withFallback(ConfigFactory.load("in-memory.conf").getConfig("pekko-raft"));
    var leadership = PeerSettings.create(config).leadership();
    assertThat(leadership.priorities().byPeer())
        .containsExactly(Map.entry(PeerId.of("node.b"), 1), Map.entry(P1, 2));
    assertThat(leadership.returnLeadershipAfter()).contains(Duration.ofSeconds(5));
  }
}
