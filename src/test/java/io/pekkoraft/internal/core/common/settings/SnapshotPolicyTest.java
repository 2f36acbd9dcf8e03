package io.pekkoraft.internal.core.common.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.settings.SnapshotPolicy.AppliedEntries;
import io.pekkoraft.internal.core.common.settings.SnapshotPolicy.Sizes;
import java.util.ArrayList;
import java.util.List;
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
  @CsvSource({
    "999,  4095, 0,     false, false",
    "1000, 0,    0,     false, true",
    "10,   4096, 0,     false, true",
    "9,    9999, 0,     false, false",
    "10,   4096, 20000, false, true",
    "1000, 0,    20000, false, true",
    "1,    1,    20000, true,  true",
    "0,    0,    0,     true,  false",
  })
  void due(long entries, long bytes, long lastSnapshotBytes, boolean mustFreeMemory, boolean due) {
    var applied = new AppliedEntries(entries, bytes);
    assertThat(
            POLICY.isDue(applied, new Sizes(lastSnapshotBytes, 1 << 30), () -> 1, mustFreeMemory))
        .isEqualTo(due);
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
    assertThat(SnapshotPolicy.waitsForTimers(entries, 3 << 20, () -> 1)).isTrue();
    assertThat(SnapshotPolicy.waitsForTimers(entries, 2 << 20, () -> 1)).isFalse();
    assertThat(SnapshotPolicy.waitsForTimers(new AppliedEntries(1, 1), 1 << 20, () -> 1)).isFalse();
  }

  @ParameterizedTest(name = "{0} entries with {1} MiB, room for {2} MiB: {3}")
  @DisplayName(
      "thesis §5.1.3 the interval grows with a large snapshot, up to half of the room for the log")
  @CsvSource({
    "3999999, 399, 1000, false",
    "4000000, 1,   1000, true",
    "100000,  400, 1000, true",
    "100000,  63,  128,  false",
    "100000,  64,  128,  true",
    "100000,  31,  40,   false",
  })
  void snapshotOf20MiB(long entries, long mebibytes, long roomMebibytes, boolean due) {
    var defaults = new SnapshotPolicy(100_000, 32 << 20, 1000, 0);
    var applied = new AppliedEntries(entries, mebibytes << 20);
    var sizes = new Sizes(20 << 20, roomMebibytes << 20);

    assertThat(defaults.isDue(applied, sizes, () -> 1, false)).isEqualTo(due);
  }

  @Test
  @DisplayName("a large snapshot raises max-log-size only if that setting is auto")
  void logLimit() {
    var auto = new PeerSettings.Snapshots("", POLICY, 128 << 20, true);
    var explicit = new PeerSettings.Snapshots("", POLICY, 128 << 20, false);

    assertThat(auto.maxLogBytesFor(1 << 20)).isEqualTo(128 << 20);
    assertThat(auto.maxLogBytesFor(20 << 20)).isEqualTo(800 << 20);
    assertThat(explicit.maxLogBytesFor(20 << 20)).isEqualTo(128 << 20);
  }

  @Test
  @DisplayName("peers that apply the same entries take their snapshots at different indexes")
  void staggered() {
    var voters = PeerId.setOf("p1", "p2", "p3");
    List<Long> indexes = new ArrayList<>();

    for (var peer : voters) {
      var last = 0L;
      for (var index = 1L; index <= 20_000; index++) {
        var applied = new AppliedEntries(index - last, 0);
        if (POLICY.isDue(
            applied,
            new Sizes(0, 1 << 30),
            () -> SnapshotPolicy.intervalFactor(peer, voters),
            false)) {
          assertThat(applied.count()).isBetween(500L, 1000L);
          indexes.add(index);
          last = index;
        }
      }
    }

    assertThat(indexes).hasSizeGreaterThan(60).doesNotHaveDuplicates();
  }

  @Test
  @DisplayName("with many timers, each voter waits for a different number of bytes")
  void staggeredWithManyTimers() {
    var entries = new AppliedEntries(100_000, 16 << 20);

    assertThat(SnapshotPolicy.waitsForTimers(entries, 3 << 20, () -> 0.79)).isTrue();
    assertThat(SnapshotPolicy.waitsForTimers(entries, 3 << 20, () -> 0.63)).isFalse();
  }

  @ParameterizedTest(name = "factor {0}: after {1} entries")
  @DisplayName("with large commands, each voter waits for a different number of entries")
  @CsvSource({"1, 1000", "0.75, 750", "0.625, 625"})
  void staggeredWithLargeCommands(double factor, long entries) {
    var defaults = new SnapshotPolicy(100_000, 32 << 20, 1000, 0);
    var sizes = new Sizes(0, 1 << 30);
    var due = new AppliedEntries(entries, entries * 100_000);
    var oneLess = new AppliedEntries(entries - 1, (entries - 1) * 100_000);

    assertThat(defaults.isDue(due, sizes, () -> factor, false)).isTrue();
    assertThat(defaults.isDue(oneLess, sizes, () -> factor, false)).isFalse();
  }

  @Test
  @DisplayName("a small log needs the whole minimum number of entries on each voter")
  void minimumOfSmallLog() {
    var applied = new AppliedEntries(9, 9999);

    assertThat(POLICY.isDue(applied, new Sizes(0, 1 << 30), () -> 0.63, false)).isFalse();
  }
}
