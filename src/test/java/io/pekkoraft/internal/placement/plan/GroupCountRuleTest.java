package io.pekkoraft.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Stores with three replicas. */
class GroupCountRuleTest {
  private static final long SPLIT = 1000;
  private static final GroupCountRule RULE = new GroupCountRule(true, 1, SPLIT);

  private static GroupCountRule.Store store(int groups, int nodes, long bytes) {
    return new GroupCountRule.Store(groups, 3, Collections.nCopies(nodes, 100), bytes);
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
    assertThat(RULE.groupsFor(new GroupCountRule.Store(1, 3, List.of(100, 100, 100, 150), SPLIT)))
        .isEqualTo(3);
  }

  @Test
  @DisplayName("a store is split at the size, and merged below half of it, or on three nodes")
  void size() {
    assertThat(RULE.groupsFor(store(1, 4, SPLIT - 1))).isEqualTo(1);
    assertThat(RULE.groupsFor(store(4, 4, SPLIT / 2))).isEqualTo(4);
    assertThat(RULE.groupsFor(store(4, 4, SPLIT / 2 - 1))).isEqualTo(1);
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
