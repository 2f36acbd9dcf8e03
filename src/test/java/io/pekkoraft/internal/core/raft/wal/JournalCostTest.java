package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.SMALL_SEGMENT_BYTES;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.event;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.raft.wal.ModelDisk.Defect;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the disk space of the write-ahead log, and the amount of data that it reads and
 * copies, depend on the events that are still needed rather than on all events ever written. The
 * log runs on a {@link ModelDisk}.
 */
@FullTier
class JournalCostTest {
  private static final int EVENTS_PER_SEGMENT = 16;
  private static final int LARGE = SMALL_SEGMENT_BYTES / EVENTS_PER_SEGMENT - 100;

  private final ModelDisk disk = new ModelDisk(new Random(1), Defect.NONE);
  private SegmentedLog log;

  @BeforeEach
  void openLog() throws IOException {
    log = SegmentedLog.open(LogScan.requireIntact(disk.directory()), SMALL_SEGMENT_BYTES);
  }

  @Test
  @DisplayName("the space of a deleted backlog is freed, although each segment has a needed event")
  void peak() throws IOException {
    writeSegments(64);
    writeAndDeleteSegments(4);
    assertWithinBound(3);
  }

  @Test
  @DisplayName(
      "traffic beside quiet and slow ids neither grows the journal nor copies the quiet events")
  void creep() throws IOException {
    for (int i = 0; i < 16 * EVENTS_PER_SEGMENT; i++) {
      write("quiet-" + i % 16, LARGE);
    }
    for (int round = 0; round < 150; round++) {
      writeAndDeleteSegments(2);
      assertWithinBound(16 + 3);
    }
    assertThat(disk.bytesRead()).isLessThan(4L * SMALL_SEGMENT_BYTES);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 7})
  @DisplayName("an oversized journal shrinks in steps that each copy less than a segment")
  void shrinksInSteps(int keptOf16) throws IOException {
    for (int i = 0; i < 160 * EVENTS_PER_SEGMENT; i++) {
      write(i % 16 < keptOf16 ? "kept" : "hot", LARGE);
    }
    deleteAll("hot");
    for (int step = 0; log.isOversized(); step++) {
      assertThat(step).isLessThan(160);
      long before = log.end();
      log.startSegment();
      assertThat(log.end() - before).isLessThan(SMALL_SEGMENT_BYTES);
    }
    assertWithinBound(10 * keptOf16);
  }

  @Test
  @DisplayName("a running replay holds no space, and finds the events that were moved meanwhile")
  void replayDuringCleaning() throws IOException {
    writeSegments(40);
    try (var replay = replay("slow")) {
      for (long sequenceNr = 1; sequenceNr <= 40; sequenceNr++) {
        assertThat(replay.next().orElseThrow().sequenceNr()).isEqualTo(sequenceNr);
        writeAndDeleteSegments(4);
        assertWithinBound(3);
      }
      assertThat(replay.hasNext()).isFalse();
    }
  }

  @Test
  @DisplayName("a replay that a deletion overtakes fails instead of skipping events")
  void replayDuringDeletion() throws IOException {
    writeSegments(4);
    try (var replay = replay("hot")) {
      replay.next();
      writeAndDeleteSegments(4);
      assertThatThrownBy(() -> count(replay)).isInstanceOf(WalException.Deleted.class);
    }
  }

  @Test
  @DisplayName("a restart with 1000 interleaved ids reads at most 3 times the size of the journal")
  void restart() throws IOException {
    for (int i = 0; i < 10_000; i++) {
      write("group-" + i % 1000, 200);
    }
    log.close();
    openLog();
    for (int group = 0; group < 1000; group++) {
      assertThat(count(replay("group-" + group))).isEqualTo(10);
    }
    assertThat(disk.bytesRead()).isLessThan(3 * disk.usedBytes());
  }

  @Test
  @DisplayName("the replay of a range reads only that range")
  void range() throws IOException {
    writeSegments(20);
    assertThat(count(new EventReplay(log.index(), "hot", 100, 102, Long.MAX_VALUE))).isEqualTo(3);
    assertThat(count(new EventReplay(log.index(), "hot", 200, Long.MAX_VALUE, 3))).isEqualTo(3);
    assertThat(disk.bytesRead()).isLessThan(7L * LARGE);
  }

  @Test
  @DisplayName("a deletion does not copy the index of the remaining events")
  void deletionOfOneEvent() {
    var positions = new EventPositions();
    for (long sequenceNr = 1; sequenceNr <= 200_000; sequenceNr++) {
      positions.put(sequenceNr, 100 * sequenceNr, 100);
    }
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (long sequenceNr = 1; sequenceNr <= 1000; sequenceNr++) {
      positions.removeThrough(sequenceNr);
    }
    assertThat((threads.getCurrentThreadAllocatedBytes() - before) / 1000).isLessThan(10_000);
    var first = new ArrayList<Long>();
    positions.visit(1, Long.MAX_VALUE, 2, (sequenceNr, position, size) -> first.add(position));
    assertThat(first).containsExactly(100_100L, 100_200L);
  }

  private void assertWithinBound(int liveSegments) throws IOException {
    assertThat(disk.usedBytes() - disk.file(WalManifest.FILE).size())
        .isLessThanOrEqualTo((2L * liveSegments + 11) * SMALL_SEGMENT_BYTES);
  }

  /** Fills segments with events of "hot", and one small event of "slow" for each. */
  private void writeSegments(int count) throws IOException {
    for (int segment = 0; segment < count; segment++) {
      write("slow", 10);
      for (int i = 0; i < EVENTS_PER_SEGMENT; i++) {
        write("hot", LARGE);
      }
    }
  }

  private void writeAndDeleteSegments(int count) throws IOException {
    for (int written = 0; written < count; written += 2) {
      deleteAll("hot");
      writeSegments(2);
    }
  }

  private void write(String id, int bytes) throws IOException {
    log.append(List.of(event(id, log.index().highestSequenceNr(id) + 1, "x".repeat(bytes))));
  }

  private void deleteAll(String id) throws IOException {
    log.append(List.of(RecordFormat.deletion(id, log.index().highestSequenceNr(id))));
  }

  private EventReplay replay(String id) {
    return new EventReplay(log.index(), id, 1, Long.MAX_VALUE, Long.MAX_VALUE);
  }

  private static int count(EventReplay replay) throws IOException {
    try (replay) {
      int count = 0;
      for (; replay.hasNext(); count++) {
        replay.next();
      }
      return count;
    }
  }
}
