package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.SMALL_SEGMENT_BYTES;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.append;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.appendLarge;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.await;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.event;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.open;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.replayed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Futures;
import io.pekkoraft.StallingMetrics;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WalTest {
  @TempDir Path directory;

  @Test
  @DisplayName("appended events survive closing and reopening the WAL")
  void survivesReopening() {
    try (Wal wal = open(directory)) {
      append(wal, "a", 1, 3);
      append(wal, "ab", 1, 1);
    }
    try (Wal wal = open(directory)) {
      assertThat(replayed(wal, "a")).containsExactly(1L, 2L, 3L);
      assertThat(await(wal.highestSequenceNr("a"))).isEqualTo(3);
      assertThat(await(wal.highestSequenceNr("never seen"))).isZero();
    }
  }

  @Test
  @DisplayName("writes of many persistence ids that wait for a sync share the next one")
  void groupCommit() {
    try (Wal wal = open(directory, 1024 * 1024, new StallingMetrics())) {
      List<CompletableFuture<Void>> writes = new ArrayList<>();
      StallingMetrics.beginStall();
      try {
        for (int sequenceNr = 1; sequenceNr <= 20; sequenceNr++) {
          for (int id = 0; id < 100; id++) {
            writes.add(wal.append(List.of(event("id-" + id, sequenceNr))));
          }
        }
      } finally {
        StallingMetrics.endStall();
      }
      writes.forEach(JournalFixture::await);

      assertThat(wal.syncedBatches()).as("the stalled sync and the next").isLessThanOrEqualTo(2);
      assertThat(replayed(wal, "id-7")).hasSize(20);
    }
  }

  @Test
  @DisplayName("the highest sequence number includes earlier writes that are still in progress")
  void highestSequenceNrWaitsForWrites() {
    try (Wal wal = open(directory)) {
      for (int sequenceNr = 1; sequenceNr <= 100; sequenceNr++) {
        wal.append(List.of(event("a", sequenceNr)));
        assertThat(await(wal.highestSequenceNr("a"))).isEqualTo(sequenceNr);
      }
    }
  }

  @Test
  @DisplayName("the highest sequence number survives the deletion of all events and a restart")
  void deleteKeepsHighest() {
    try (Wal wal = open(directory)) {
      append(wal, "a", 1, 5);
      await(wal.deleteThrough("a", 3));
      assertThat(replayed(wal, "a")).containsExactly(4L, 5L);

      await(wal.deleteThrough("a", Long.MAX_VALUE));
      assertThat(replayed(wal, "a")).isEmpty();
      // A late deletion up to a lower number restores nothing.
      await(wal.deleteThrough("a", 2));
    }
    try (Wal wal = open(directory)) {
      assertThat(await(wal.highestSequenceNr("a"))).isEqualTo(5);
      append(wal, "a", 6, 6);
      assertThat(replayed(wal, "a")).containsExactly(6L);
    }
  }

  @Test
  @DisplayName(
      "if one event of an append is out of sequence, none is written, and other writes are not"
          + " affected")
  void outOfSequence() {
    try (Wal wal = open(directory)) {
      append(wal, "a", 1, 2);

      var duplicate = wal.append(List.of(event("a", 2)));
      var withGap = wal.append(List.of(event("a", 3), event("a", 5)));
      var other = wal.append(List.of(event("b", 1)));

      assertThatThrownBy(() -> await(duplicate))
          .hasCauseInstanceOf(WalException.OutOfSequence.class);
      assertThatThrownBy(() -> await(withGap))
          .hasMessageContaining("persistence id [a]")
          .hasMessageContaining("number 5");
      await(other);
      assertThat(replayed(wal, "a")).containsExactly(1L, 2L);
      append(wal, "a", 3, 3);
    }
  }

  @Test
  @DisplayName("a new persistence id may start with any sequence number")
  void startsAtAnySequenceNr() {
    try (Wal wal = open(directory)) {
      append(wal, "moved", 1000, 1002);

      assertThat(replayed(wal, "moved")).containsExactly(1000L, 1001L, 1002L);
    }
  }

  @Test
  @DisplayName("closing the WAL completes the waiting writes, also if it is closed twice")
  void closeCompletesWrites() {
    Wal wal = open(directory);
    List<CompletableFuture<Void>> waiting = new ArrayList<>();
    for (int sequenceNr = 1; sequenceNr <= 500; sequenceNr++) {
      waiting.add(wal.append(List.of(event("a", sequenceNr))));
    }
    wal.close();

    waiting.forEach(JournalFixture::await);
    wal.close();
    try (Wal again = open(directory)) {
      assertThat(replayed(again, "a")).hasSize(500);
    }
  }

  @Test
  @DisplayName("a closed WAL refuses writes and reads, and stores no refused event")
  void refusesOperationsAfterClose() {
    Wal wal = open(directory);
    append(wal, "a", 1, 1);

    wal.close();

    assertThatThrownBy(() -> append(wal, "a", 2, 2))
        .hasCauseInstanceOf(WalException.Closed.class)
        .hasMessageContaining(directory.toString());
    assertThatThrownBy(() -> replayed(wal, "a")).hasCauseInstanceOf(WalException.Closed.class);
    assertThatThrownBy(() -> await(wal.highestSequenceNr("a")))
        .hasCauseInstanceOf(WalException.Closed.class);
    try (Wal again = open(directory)) {
      assertThat(replayed(again, "a")).hasSize(1);
    }
  }

  @Test
  @DisplayName("closing the WAL aborts a running replay, and waits until the replay has ended")
  void closedDuringReplay() {
    assertThatThrownBy(() -> await(closeDuringReplay(Wal::close)))
        .hasCauseInstanceOf(WalException.Closed.class);
  }

  @Test
  @DisplayName("a WAL that is closed after a failed write lets its replays finish")
  void closeAfterReplaysLetsReplayFinish() throws Exception {
    await(closeDuringReplay(Wal::closeAfterReplays));
  }

  /** Starts a replay, and closes the WAL before the replay has read its second event. */
  private CompletableFuture<Void> closeDuringReplay(Consumer<Wal> close) throws Exception {
    try (Wal wal = open(directory)) {
      append(wal, "a", 1, 10);
    }
    Wal wal = open(directory);
    var reading = new CompletableFuture<Void>();
    var proceed = new CompletableFuture<Void>();
    var replay =
        wal.replay(
            "a",
            1,
            10,
            10,
            event -> {
              reading.complete(null);
              await(proceed);
            });
    await(reading);

    var closing =
        CompletableFuture.runAsync(() -> close.accept(wal), task -> new Thread(task).start());
    Futures.awaitUntil(() -> wal.append(List.of(event("b", 1))).isCompletedExceptionally());
    assertThat(closing).isNotDone();

    proceed.complete(null);
    await(closing);
    return replay;
  }

  @Test
  @DisplayName("a write that is larger than a segment is stored completely")
  void largeWrite() {
    var large = "x".repeat(3 * 1024 * 1024);
    try (Wal wal = open(directory, SMALL_SEGMENT_BYTES)) {
      await(wal.append(List.of(event("a", 1, large), event("a", 2, large), event("a", 3))));
      append(wal, "a", 4, 5);
    }
    try (Wal wal = open(directory, SMALL_SEGMENT_BYTES)) {
      List<Integer> sizes = new ArrayList<>();
      await(wal.replay("a", 1, 9, 9, event -> sizes.add(event.event().bytes().length)));
      // The small events have the two-byte payloads "e3", "e4" and "e5".
      assertThat(sizes).containsExactly(large.length(), large.length(), 2, 2, 2);
    }
  }

  @Test
  @DisplayName("the files of deleted events are deleted or reused")
  void deletesFiles() throws IOException {
    try (Wal wal = open(directory, SMALL_SEGMENT_BYTES)) {
      for (int last = 20; last <= 1000; last += 20) {
        appendLarge(wal, "a", last - 19, last);
        await(wal.deleteThrough("a", last - 5));
      }
      // Without deletion, the 1000 events of 8 KiB would fill more than 125 segments.
      assertThat(SegmentFiles.list(directory)).hasSizeLessThan(8);
      assertThat(replayed(wal, "a")).containsExactly(996L, 997L, 998L, 999L, 1000L);
    }
    try (Wal wal = open(directory, SMALL_SEGMENT_BYTES)) {
      assertThat(replayed(wal, "a")).containsExactly(996L, 997L, 998L, 999L, 1000L);
    }
  }

  @Test
  @DisplayName(
      "if many segments are freed at once, eight of their files are kept for later segments")
  void reusesAllFreedFiles() throws IOException {
    try (Wal wal = open(directory, SMALL_SEGMENT_BYTES)) {
      appendLarge(wal, "a", 1, 100);
      await(wal.deleteThrough("a", 100));
      appendLarge(wal, "a", 101, 106);
      var files = List.of(directory.toFile().list());
      assertThat(files).filteredOn(name -> name.endsWith(".spare")).hasSize(8);

      appendLarge(wal, "a", 107, 156);

      assertThat(directory.toFile().list()).hasSameSizeAs(files);
    }
  }

  @Test
  @DisplayName(
      "events of an idle actor are copied to the newest segment, so that old files can be deleted")
  void copiesEventsOfIdleActor() throws IOException {
    try (Wal wal = open(directory, SMALL_SEGMENT_BYTES)) {
      append(wal, "idle", 1, 5);
      append(wal, "deleted", 1, 3);
      await(wal.deleteThrough("deleted", 3));
      for (int last = 20; last <= 400; last += 20) {
        appendLarge(wal, "busy", last - 19, last);
        await(wal.deleteThrough("busy", last));
      }
      // Without copying, the idle actor's events would keep more than 50 segments on disk.
      assertThat(SegmentFiles.list(directory)).hasSizeLessThan(12);
      assertThat(replayed(wal, "idle")).containsExactly(1L, 2L, 3L, 4L, 5L);
      append(wal, "idle", 6, 7);
    }
    try (Wal wal = open(directory, SMALL_SEGMENT_BYTES)) {
      assertThat(replayed(wal, "idle")).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L);
      assertThat(await(wal.highestSequenceNr("deleted"))).isEqualTo(3);
      assertThat(await(wal.highestSequenceNr("busy"))).isEqualTo(400);
    }
  }

  @Test
  @DisplayName("the space of deleted events is freed without further writes")
  void freesSpaceWhileIdle() throws IOException {
    try (Wal wal = open(directory, SMALL_SEGMENT_BYTES)) {
      appendLarge(wal, "a", 1, 100);
      await(wal.deleteThrough("a", 100));
      wal.maintain();
      assertThat(SegmentFiles.list(directory)).hasSizeLessThan(3);
    }
  }

  @Test
  @DisplayName(
      "an erasure removes deleted events from shared, spare and reused files, and keeps the others")
  void erases() throws Exception {
    var marker = UUID.randomUUID().toString();
    try (Wal wal = open(directory, JournalFixture.SMALL_SEGMENT_BYTES)) {
      append(wal, "kept", 1, 1);
      for (int sequenceNr = 1; sequenceNr <= 50; sequenceNr++) {
        await(wal.append(List.of(event("deleted", sequenceNr, marker.repeat(200)))));
      }
      await(wal.deleteThrough("deleted", 50));
      JournalFixture.appendLarge(wal, "kept", 2, 18);
      assertThat(filesWith(marker))
          .anyMatch(it -> it.endsWith(".spare"))
          .anyMatch(it -> it.endsWith(".segment"));

      wal.scrub().eraseDeleted();

      assertThat(filesWith(marker)).isEmpty();
    }
    try (Wal wal = open(directory)) {
      assertThat(replayed(wal, "kept")).hasSize(18);
      assertThat(await(wal.highestSequenceNr("deleted"))).isEqualTo(50);
    }
  }

  private List<String> filesWith(String text) throws IOException {
    var found = new ArrayList<String>();
    try (var files = Files.list(directory)) {
      for (var file : files.toList()) {
        try {
          if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
            found.add(file.toString());
          }
        } catch (NoSuchFileException deletedMeanwhile) {
          // The journal deletes segments in the background.
        }
      }
    }
    return found;
  }
}
