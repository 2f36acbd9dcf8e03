package io.pekkoraft.internal.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class QuorumConditionTest {
  /** Each letter is a data directory. */
  private static boolean isReady(String reachable, String... groups) {
    var peers =
        Stream.of(groups)
            .map(group -> Stream.of(group.split("")).map(PeerId::of).toList())
            .toList();
    return QuorumCondition.problem(peers, peer -> reachable.contains(peer.value()), PeerId::value)
        .isEmpty();
  }

  @Test
  @DisplayName("a node is ready if a quorum answers it, and not if it reaches only itself")
  void needsAnswers() {
    assertThat(isReady("ab", "abc")).isTrue();
    assertThat(isReady("a", "abc")).isFalse();
  }

  @Test
  @DisplayName(
      "while some groups have no quorum, only the nodes that reach most data directories are ready")
  void majorityStaysReady() {
    assertThat(isReady("abc", "abc", "cde")).isTrue();
    assertThat(isReady("de", "abc", "cde")).isFalse();
  }

  @Test
  @DisplayName(
      "a node that can serve no group is not ready, even if it reaches most data directories")
  void needsOneGroup() {
    assertThat(isReady("abc", "ade", "bde", "cde")).isFalse();
  }
}
