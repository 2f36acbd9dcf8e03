package io.pekkoraft.internal.eventstore.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SpaceReclaimerTest {
  private long seconds;
  private long spareBytes = 1;
  private final SpaceReclaimer reclaimer = new SpaceReclaimer(() -> spareBytes);

  /** Each compaction takes a second. */
  private List<Integer> compacted() {
    var ranges = new ArrayList<Integer>();
    reclaimer.compactDue(
        due -> {
          ranges.addAll(due);
          seconds += due.size();
        },
        () -> seconds * 1_000_000_000);
    return ranges;
  }

  private void deleteIn(int range) {
    reclaimer.deletingIn(range);
    reclaimer.written();
  }

  @Test
  @DisplayName(
      "compactions after deletions take 1 % of the time, but a dropped range does not wait")
  void pauses() {
    deleteIn(2);
    assertThat(compacted()).containsExactly(2);
    deleteIn(2);
    reclaimer.dropped(3);

    seconds += 98;
    assertThat(compacted()).containsExactly(3);
    seconds++;
    assertThat(compacted()).containsExactly(2);
  }

  @Test
  @DisplayName("on a nearly full disk nothing waits, and deletions from before a restart count too")
  void urgent() {
    reclaimer.opened(2);
    assertThat(compacted()).isEmpty();

    spareBytes = -1;
    assertThat(compacted()).containsExactly(0, 1, 2);
    deleteIn(2);
    assertThat(compacted()).containsExactly(2);
    assertThat(compacted()).isEmpty();
  }
}
