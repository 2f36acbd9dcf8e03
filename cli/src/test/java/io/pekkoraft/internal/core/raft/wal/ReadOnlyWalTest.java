package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.SMALL_SEGMENT_BYTES;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.append;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.appendLarge;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.event;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ReadOnlyWalTest {
  @TempDir Path directory;

  @Test
  @DisplayName("the intact events of a damaged journal can still be read")
  void readsIntactEvents() throws IOException {
    try (Wal wal = JournalFixture.open(directory, SMALL_SEGMENT_BYTES)) {
      appendLarge(wal, "a", 1, 20);
      append(wal, "b", 1, 2);
    }
    Path file = SegmentFiles.list(directory).get(1);
    byte[] bytes = Files.readAllBytes(file);
    bytes[10_000] ^= 1;
    Files.write(file, bytes);
    List<String> read = new ArrayList<>();
    try (var journal = ReadOnlyWal.open(directory)) {
      assertThat(journal.damages()).singleElement().asString().contains("is damaged between");
      assertThat(journal.persistenceIds()).containsExactly("a", "b");
      var listener =
          new ReadOnlyWal.Listener() {
            @Override
            public void event(ReadOnlyWal.Event event) {
              read.add(event.persistenceId() + event.sequenceNr());
            }

            @Override
            public void damage(String reason) {
              read.add(reason);
            }
          };
      journal.read("a", listener);
      journal.read("b", listener);
    }
    // The listener receives the 21 intact events and one report of damage.
    assertThat(read).hasSize(22).contains("a1", "a20", "b1", "b2", "the events 9 to 9 are lost");
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("any loss at the end is reported")
  void lostEnd(Loss loss) throws IOException {
    try (Wal wal = JournalFixture.open(directory, SMALL_SEGMENT_BYTES)) {
      appendLarge(wal, "a", 1, 10);
    }
    loss.inflictOn(directory);

    try (var journal = ReadOnlyWal.open(directory)) {
      assertThat(journal.lostEnd().orElseThrow()).contains("are lost", "2.segment");
    }
  }
}
