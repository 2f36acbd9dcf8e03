package io.pekkoraft.internal.core.common.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.settings.SnapshotPolicy.AppliedEntries;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SnapshotPolicyTest {
  private static final SnapshotPolicy POLICY = new SnapshotPolicy(1000, 4096, 10, 50);

  @ParameterizedTest(
      name = "{0} entries, {1} bytes, last snapshot {2} bytes, must free memory {3}: {4}")
  @DisplayName(
      "§7 applied entries, the last snapshot's size and the need to free memory decide when the"
          + " next snapshot is due")
  // A snapshot is due by size when the applied bytes reach both maxBytes and a quarter of the size
  // of the last snapshot.
  @CsvSource({
    "999,  4095, 0,     false, false",
    "1000, 0,    0,     false, true",
    "10,   4096, 0,     false, true",
    "9,    9999, 0,     false, false",
    "10,   4096, 20000, false, false",
    "10,   5000, 20000, false, true",
    "1000, 0,    20000, false, true",
    "1,    1,    20000, true,  true",
    "0,    0,    0,     true,  false",
  })
  void due(long entries, long bytes, long lastSnapshotBytes, boolean mustFreeMemory, boolean due) {
    var applied = new AppliedEntries(entries, bytes);
    assertThat(POLICY.isDue(applied, lastSnapshotBytes, mustFreeMemory)).isEqualTo(due);
  }

  @Test
  @DisplayName("a max-entries of 0 is rejected, and the error names the setting")
  void invalidLimit() {
    assertThatThrownBy(() -> new SnapshotPolicy(0, 4096, 0, 50))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("max-entries = 0");
  }

  @Test
  @DisplayName("with many timers, a snapshot waits until the entries have eight times their size")
  void manyTimers() {
    var entries = new AppliedEntries(100_000, 16 << 20);
    assertThat(SnapshotPolicy.waitsForTimers(entries, 3 << 20)).isTrue();
    assertThat(SnapshotPolicy.waitsForTimers(entries, 2 << 20)).isFalse();
    assertThat(SnapshotPolicy.waitsForTimers(new AppliedEntries(1, 1), 1 << 20)).isFalse();
  }
}
