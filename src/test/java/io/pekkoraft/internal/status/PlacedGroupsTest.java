package io.pekkoraft.internal.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.placement.plan.Grouping;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PlacedGroupsTest {

  private final Grouping copying = Grouping.first(1).begun(2);
  private final Grouping switched = copying.sealing().switched(0);

  private static PlacedGroups of(Grouping grouping) {
    return new PlacedGroups(Optional.of(grouping), new TreeMap<>());
  }

  @Test
  @DisplayName("the new groups are inactive until the switch, and the old ones after it")
  void inactive() {
    assertThat(of(copying).names())
        .filteredOn(of(copying)::isInactive)
        .containsExactly("events-1", "events-2");
    assertThat(of(switched).names())
        .filteredOn(of(switched)::isInactive)
        .containsExactly("events-0");
  }

  @Test
  @DisplayName("a peer that outlives its deleted group is not taken for one of the application")
  void deleted() {
    var finished = of(switched.finished());

    assertThat(finished.and(List.of("events-0", "events-1", "kv")))
        .containsExactly("events-1", "events-2", "raft-placement", "kv");
    assertThat(List.of("events-0", "events-1", "events-3", "kv"))
        .filteredOn(finished::isDeleted)
        .containsExactly("events-0");
  }

  @Test
  @DisplayName("a switch outdates a status that is being collected, but progress does not")
  void outdated() {
    assertThat(of(copying).hasSameGroupsAs(of(copying.copiedTo(50)))).isTrue();
    assertThat(of(copying).hasSameGroupsAs(of(switched))).isFalse();
  }
}
