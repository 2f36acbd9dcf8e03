package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.SMALL_SEGMENT_BYTES;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.append;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.appendLarge;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.await;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.open;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.replayed;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LostEndTest {
  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource
  @DisplayName("after an orderly stop, any loss at the end is reported and stays recorded")
  void afterOrderlyStop(Loss loss) throws IOException {
    try (var wal = open(directory, SMALL_SEGMENT_BYTES)) {
      appendLarge(wal, "a", 1, 10);
    }
    loss.inflictOn(directory);

    long lastLoss;
    try (var wal = open(directory, SMALL_SEGMENT_BYTES)) {
      lastLoss = wal.lastLoss();
      assertThat(replayed(wal, "a")).hasSizeBetween(7, 9);
      append(wal, "a", await(wal.highestSequenceNr("a")) + 1, 12);
    }
    try (var wal = open(directory, SMALL_SEGMENT_BYTES)) {
      assertThat(wal.lastLoss()).isNotZero().isEqualTo(lastLoss);
      assertThat(replayed(wal, "a")).hasSize(12);
    }
  }

  @Test
  @DisplayName("accepting one loss does not accept the next")
  void secondLoss() throws IOException {
    for (int losses = 0; losses < 3; losses++) {
      try (var wal = open(directory)) {
        assertThat(wal.hasUnacceptedLoss()).isEqualTo(losses > 0);
        await(wal.acceptLoss());
        assertThat(wal.hasUnacceptedLoss()).isFalse();
        append(wal, "a", 1, 1);
      }
      Loss.CUT.inflictOn(directory);
    }
  }
}
