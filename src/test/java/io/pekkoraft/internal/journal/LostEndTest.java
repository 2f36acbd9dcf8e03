package io.pekkoraft.internal.journal;

import static io.pekkoraft.internal.journal.JournalFixture.SMALL_SEGMENT_BYTES;
import static io.pekkoraft.internal.journal.JournalFixture.append;
import static io.pekkoraft.internal.journal.JournalFixture.appendLarge;
import static io.pekkoraft.internal.journal.JournalFixture.await;
import static io.pekkoraft.internal.journal.JournalFixture.open;
import static io.pekkoraft.internal.journal.JournalFixture.replayed;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LostEndTest {
  @TempDir Path directory;

  enum Loss {
    CUT,
    EMPTIED,
    DELETED,
    LAST_BLOCK_ZEROED,
    BIT_OF_LAST_BATCH;

    void inflictOn(Path directory) throws IOException {
      var newest = LogScan.requireIntact(directory).segments().newest();
      int end = (int) (newest.end() - newest.start());
      byte[] bytes = Files.readAllBytes(newest.file());
      switch (this) {
        case CUT -> bytes = Arrays.copyOf(bytes, end / 2);
        case EMPTIED, DELETED -> bytes = new byte[0];
        case LAST_BLOCK_ZEROED ->
            Arrays.fill(bytes, end - SegmentWriter.BLOCK_BYTES, end, (byte) 0);
        case BIT_OF_LAST_BATCH -> bytes[end - 10] ^= 1;
      }
      Files.write(newest.file(), bytes);
      if (this == DELETED) {
        Files.delete(newest.file());
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("after an orderly stop, any loss at the end is reported and stays recorded")
  void afterOrderlyStop(Loss loss) throws IOException {
    try (var store = open(directory, SMALL_SEGMENT_BYTES)) {
      appendLarge(store, "a", 1, 10);
    }
    loss.inflictOn(directory);
    try (var journal = ReadOnlyJournal.open(directory)) {
      assertThat(journal.lostEnd().orElseThrow()).contains("are lost", "2.segment");
    }

    long lastLoss;
    try (var store = open(directory, SMALL_SEGMENT_BYTES)) {
      lastLoss = store.lastLoss();
      assertThat(replayed(store, "a")).hasSizeBetween(7, 9);
      append(store, "a", await(store.highestSequenceNr("a")) + 1, 12);
    }
    try (var store = open(directory, SMALL_SEGMENT_BYTES)) {
      assertThat(store.lastLoss()).isNotZero().isEqualTo(lastLoss);
      assertThat(replayed(store, "a")).hasSize(12);
    }
  }

  @Test
  @DisplayName("accepting one loss does not accept the next")
  void secondLoss() throws IOException {
    for (int losses = 0; losses < 3; losses++) {
      try (var store = open(directory)) {
        assertThat(store.hasUnacceptedLoss()).isEqualTo(losses > 0);
        await(store.acceptLoss());
        assertThat(store.hasUnacceptedLoss()).isFalse();
        append(store, "a", 1, 1);
      }
      Loss.CUT.inflictOn(directory);
    }
  }
}
