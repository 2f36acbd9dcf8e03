package io.pekkoraft.internal.recovery.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MachineSnapshotsTest {
  @ParameterizedTest(name = "changed at {0}, applied {1} of {2}: {3}")
  @DisplayName("the snapshot at index 10 is current until a later entry may have changed the group")
  @CsvSource({
    "10, 10, 10, true",
    "7,  20, 20, true",
    "11, 20, 20, false",
    "7,  19, 20, false",
    "7,  9,  9,  false",
  })
  void currentSnapshot(long lastChanged, long lastApplied, long lastIndex, boolean isCurrent) {
    var leader =
        RaftStatusValue.recovering(PeerId.of("p1"), "jobs")
            .withLastChanged(LogIndex.of(lastChanged))
            .withLastApplied(LogIndex.of(lastApplied))
            .withLastIndex(LogIndex.of(lastIndex));

    assertThat(MachineSnapshots.LogEnd.of(leader, true).isCoveredBy(LogIndex.of(10)))
        .isEqualTo(isCurrent);
  }

  @ParameterizedTest(name = "elapsed time counts: {0}")
  @DisplayName("a pending timer outdates the snapshot of an idle group only if elapsed time counts")
  @CsvSource({"false, true", "true, false"})
  void pendingTimer(boolean countsElapsedTime, boolean isCurrent) {
    var leader =
        RaftStatusValue.recovering(PeerId.of("p1"), "jobs")
            .withLastChanged(LogIndex.of(7))
            .withLastApplied(LogIndex.of(20))
            .withLastIndex(LogIndex.of(20))
            .withPendingTimers(1);

    assertThat(MachineSnapshots.LogEnd.of(leader, countsElapsedTime).isCoveredBy(LogIndex.of(10)))
        .isEqualTo(isCurrent);
  }
}
