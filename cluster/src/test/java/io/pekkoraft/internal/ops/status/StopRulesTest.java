package io.pekkoraft.internal.ops.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Group;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Replica;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StopRulesTest {
  /**
   * @param groups separated by spaces. Each letter is a voter's node; a capital one is healthy
   */
  private static ClusterStatus seenBy(String self, String groups, PlacementStatus.Move... moves) {
    return seenBy(self, List.of(), groups, moves);
  }

  private static ClusterStatus seenBy(
      String self, List<ClusterStatus.Node> nodes, String groups, PlacementStatus.Move... moves) {
    var all = Stream.of(groups.split(" ")).map(StopRulesTest::group).toList();
    return TestClusters.status(
        self, nodes, all, ClusterDiagnosis.of(nodes, all, List.of(), List.of(), false), moves);
  }

  private static Group group(String voters) {
    var replicas = voters.chars().mapToObj(StopRulesTest::replica).toList();
    var state = voters.matches("[A-Z]+") ? GroupState.HEALTHY : GroupState.UNDER_REPLICATED;
    return new Group(voters, state, true, replicas.size(), replicas, List.of(), true);
  }

  private static Replica replica(int letter) {
    return new Replica(
        Character.toString(letter),
        Character.toString(Character.toUpperCase(letter)),
        false,
        Character.isUpperCase(letter)
            ? Optional.empty()
            : Optional.of(Problem.of(Problem.Kind.NO_ANSWER, "It does not answer.")));
  }

  @ParameterizedTest
  @CsvSource({
    "ABC, true",
    "ABC ABd, false",
    "aBC, true",
    "aBc, false",
    "ABC BCd, true",
    "ABCDe, true",
    "ABCde, false",
    "ABCd, false",
    "A, false",
    "'', false"
  })
  @DisplayName("a node may stop if each of its groups has a healthy quorum without it")
  void mayStop(String groups, boolean mayStop) {
    assertThat(StopRules.whyNotStop(seenBy("B", groups), "A").isEmpty()).isEqualTo(mayStop);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a first start, ABN, false",
    "a first start after which a founder has died, aBN, false",
    "a scale-out or a first surge pod, ABC, false",
    "a scale-out with one replica, A, false",
    "a scale-out with a replica to spare, ABCDe, false",
    "the next surge pod, aBC BCN, true",
    "a refill in progress, ABN ABn, true",
    "the last copy of a group, abC, true",
    "no other node is reached yet, abc, true",
    "no peer is known yet, '', true"
  })
  @DisplayName("a new node holds a rollout while missing replicas keep another node from stopping")
  void holdsRollout(String situation, String groups, boolean holds) {
    assertThat(StopRules.whyHoldRollout(seenBy("N", groups)).isPresent()).isEqualTo(holds);
  }

  @Test
  @DisplayName("a new node holds a rollout until its predecessor has left the last group")
  void jointConfiguration() {
    var move = new PlacementStatus.Move("ABN", Optional.of("N"), Optional.of("N"), 1);
    assertThat(StopRules.whyHoldRollout(seenBy("N", "ABN", move))).isPresent();
  }

  @Test
  @DisplayName("nobody is told to start a node whose replica is being replaced")
  void remedy() {
    var lost = List.of(TestClusters.node("N", true, Optional.empty()));
    var move = new PlacementStatus.Move("ABn", Optional.of("N"), Optional.of("N"), 0.5);
    assertThat(StopRules.whyHoldRollout(seenBy("N", lost, "ABn")).orElseThrow())
        .contains("Start the nodes that are down");
    assertThat(StopRules.whyHoldRollout(seenBy("N", lost, "ABn", move)).orElseThrow())
        .endsWith("shows the progress.");
  }
}
