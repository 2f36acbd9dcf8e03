package io.pekkoraft.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.placement.plan.PlacementTable.DataDirState;
import java.util.Collections;
import java.util.List;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Stores with three replicas. */
class GroupCountRuleTest {
  private static final int SPLIT = 30;
  private static final GroupCountRule RULE = new GroupCountRule(true, 1, SPLIT);

  private static DataDir node(String zone, int capacity) {
    return new DataDir("", "", zone, capacity, "", DataDirState.UP);
  }

  /** On equal nodes, of which the fullest is filled to {@code percent}. */
  private static GroupCountRule.Store store(int groups, int nodes, int percent) {
    IntToDoubleFunction share = count -> Math.ceil(3.0 * count / nodes) / count;
    var fill = percent / 100.0;
    return new GroupCountRule.Store(
        groups,
        3,
        Collections.nCopies(nodes, node("", 100)),
        fill,
        count -> fill * share.applyAsDouble(count) / share.applyAsDouble(groups));
  }

  /** The number for a store to which any other number than 1 is worth a copy. */
  private static int bestFor(Stream<DataDir> nodes) {
    return RULE.groupsFor(new GroupCountRule.Store(1, 3, nodes.toList(), 1, groups -> 0));
  }

  @Test
  @DisplayName("a large store gets the fewest groups that give each node the same share")
  void fewestEven() {
    assertThat(
            IntStream.of(3, 4, 5, 6, 7, 9, 12, 50)
                .map(nodes -> RULE.groupsFor(store(1, nodes, SPLIT))))
        .containsExactly(1, 4, 5, 2, 7, 3, 4, 50);
  }

  @Test
  @DisplayName("the shares follow the capacities")
  void capacities() {
    assertThat(bestFor(Stream.of(100, 100, 100, 150).map(it -> node("", it)))).isEqualTo(3);
  }

  @Test
  @DisplayName("the smallest zone limits the gain, unless its nodes are larger")
  void zones() {
    assertThat(
            Stream.of("aabbc", "aabbcc", "aaabbcc", "aaab", "aabb", "aaaa", "aabcd")
                .map(zones -> bestFor(Stream.of(zones.split("")).map(it -> node(it, 100)))))
        .containsExactly(1, 2, 2, 1, 4, 4, 3);
    assertThat(
            bestFor(
                Stream.of(node("a", 1), node("a", 1), node("b", 1), node("b", 1), node("c", 2))))
        .isEqualTo(2);
  }

  @Test
  @DisplayName("a store is split at the threshold, and merged only if its nodes are far too few")
  void size() {
    assertThat(RULE.groupsFor(store(1, 4, SPLIT - 1))).isEqualTo(1);
    assertThat(RULE.groupsFor(store(4, 4, 1))).isEqualTo(4);
    assertThat(RULE.groupsFor(store(5, 4, SPLIT))).isEqualTo(5);
    assertThat(RULE.groupsFor(store(8, 4, 1))).isEqualTo(4);
    assertThat(RULE.groupsFor(store(2, 3, SPLIT))).isEqualTo(1);
  }

  @Test
  @DisplayName("a cluster that grows node by node from 20 to 50 copies its data only a few times")
  void tolerance() {
    var groups = 20;
    var changes = 0;
    for (var nodes = 21; nodes <= 50; nodes++) {
      var next = RULE.groupsFor(store(groups, nodes, SPLIT));
      changes += next == groups ? 0 : 1;
      groups = next;
    }
    assertThat(changes).isBetween(3, 6);
  }

  @Test
  @DisplayName("the number that the rule gives stays, and is never below the minimum")
  void settles() {
    for (var min : List.of(1, 4, 16)) {
      var rule = new GroupCountRule(true, min, SPLIT);
      for (var nodes = 1; nodes <= 20; nodes++) {
        for (var groups = 1; groups <= 24; groups++) {
          var next = rule.groupsFor(store(groups, nodes, SPLIT));
          assertThat(rule.groupsFor(store(next, nodes, SPLIT)))
              .isEqualTo(next)
              .isGreaterThanOrEqualTo(min);
        }
      }
    }
  }

  @Test
  @DisplayName("nothing changes while the rule is off")
  void off() {
    assertThat(new GroupCountRule(false, 4, SPLIT).groupsFor(store(1, 6, SPLIT))).isEqualTo(1);
  }
}
