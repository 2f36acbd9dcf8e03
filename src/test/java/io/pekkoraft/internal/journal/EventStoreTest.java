package io.pekkoraft.internal.journal;

import static io.pekkoraft.internal.journal.JournalFixture.SMALL_SEGMENT_BYTES;
import static io.pekkoraft.internal.journal.JournalFixture.append;
import static io.pekkoraft.internal.journal.JournalFixture.appendLarge;
import static io.pekkoraft.internal.journal.JournalFixture.await;
import static io.pekkoraft.internal.journal.JournalFixture.event;
import static io.pekkoraft.internal.journal.JournalFixture.open;
import static io.pekkoraft.internal.journal.JournalFixture.replayed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Futures;
import io.pekkoraft.journal.JournalException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EventStoreTest {
  @TempDir Path directory;

  @Test
  @DisplayName("appended events survive closing and reopening the store")
  void survivesReopening() {
    try (EventStore store = open(directory)) {
      append(store, "a", 1, 3);
      append(store, "ab", 1, 1);
    }
    try (EventStore store = open(directory)) {
      assertThat(replayed(store, "a")).containsExactly(1L, 2L, 3L);
      assertThat(await(store.highestSequenceNr("a"))).isEqualTo(3);
      assertThat(await(store.highestSequenceNr("never seen"))).isZero();
    }
  }

  @Test
  @DisplayName("writes of many persistence ids that wait for a sync share the next one")
  void groupCommit() {
    try (EventStore store = open(directory)) {
      List<CompletableFuture<Void>> writes = new ArrayList<>();
      for (int sequenceNr = 1; sequenceNr <= 20; sequenceNr++) {
        for (int id = 0; id < 100; id++) {
          writes.add(store.append(List.of(event("id-" + id, sequenceNr))));
        }
      }
      writes.forEach(JournalFixture::await);

      assertThat(store.syncedBatches()).isLessThan(writes.size() / 10);
      assertThat(replayed(store, "id-7")).hasSize(20);
    }
  }

  @Test
  @DisplayName("the highest sequence number includes earlier writes that are still in progress")
  void highestSequenceNrWaitsForWrites() {
    try (EventStore store = open(directory)) {
      for (int sequenceNr = 1; sequenceNr <= 100; sequenceNr++) {
        store.append(List.of(event("a", sequenceNr)));
        assertThat(await(store.highestSequenceNr("a"))).isEqualTo(sequenceNr);
      }
    }
  }

  @Test
  @DisplayName("the highest sequence number survives the deletion of all events and a restart")
  void deleteKeepsHighest() {
    try (EventStore store = open(directory)) {
      append(store, "a", 1, 5);
      await(store.deleteThrough("a", 3));
      assertThat(replayed(store, "a")).containsExactly(4L, 5L);

      await(store.deleteThrough("a", Long.MAX_VALUE));
      assertThat(replayed(store, "a")).isEmpty();
      // A late deletion up to a lower number restores nothing.
      await(store.deleteThrough("a", 2));
    }
    try (EventStore store = open(directory)) {
      assertThat(await(store.highestSequenceNr("a"))).isEqualTo(5);
      append(store, "a", 6, 6);
      assertThat(replayed(store, "a")).containsExactly(6L);
    }
  }

  @Test
  @DisplayName(
      "if one event of an append is out of sequence, none is written, and other writes are not"
          + " affected")
  void outOfSequence() {
    try (EventStore store = open(directory)) {
      append(store, "a", 1, 2);

      var duplicate = store.append(List.of(event("a", 2)));
      var withGap = store.append(List.of(event("a", 3), event("a", 5)));
      var other = store.append(List.of(event("b", 1)));

      assertThatThrownBy(() -> await(duplicate))
          .hasCauseInstanceOf(JournalException.OutOfSequence.class);
      assertThatThrownBy(() -> await(withGap))
          .hasMessageContaining("persistence id [a]")
          .hasMessageContaining("number 5");
      await(other);
      assertThat(replayed(store, "a")).containsExactly(1L, 2L);
      append(store, "a", 3, 3);
    }
  }

  @Test
  @DisplayName("a new persistence id may start with any sequence number")
  void startsAtAnySequenceNr() {
    try (EventStore store = open(directory)) {
      append(store, "moved", 1000, 1002);

      assertThat(replayed(store, "moved")).containsExactly(1000L, 1001L, 1002L);
    }
  }

  @Test
  @DisplayName("closing the store completes the waiting writes, also if it is closed twice")
  void closeCompletesWrites() {
    EventStore store = open(directory);
    List<CompletableFuture<Void>> waiting = new ArrayList<>();
    for (int sequenceNr = 1; sequenceNr <= 500; sequenceNr++) {
      waiting.add(store.append(List.of(event("a", sequenceNr))));
    }
    store.close();

    waiting.forEach(JournalFixture::await);
    store.close();
    try (EventStore again = open(directory)) {
      assertThat(replayed(again, "a")).hasSize(500);
    }
  }

  @Test
  @DisplayName("a closed store refuses writes and reads, and stores no refused event")
  void refusesOperationsAfterClose() {
    EventStore store = open(directory);
    append(store, "a", 1, 1);

    store.close();

    assertThatThrownBy(() -> append(store, "a", 2, 2))
        .hasCauseInstanceOf(JournalException.Closed.class)
        .hasMessageContaining(directory.toString());
    assertThatThrownBy(() -> replayed(store, "a"))
        .hasCauseInstanceOf(JournalException.Closed.class);
    assertThatThrownBy(() -> await(store.highestSequenceNr("a")))
        .hasCauseInstanceOf(JournalException.Closed.class);
    try (EventStore again = open(directory)) {
      assertThat(replayed(again, "a")).hasSize(1);
    }
  }

  @Test
  @DisplayName("closing the store aborts a running replay, and waits until the replay has ended")
  void closedDuringReplay() {
    assertThatThrownBy(() -> await(closeDuringReplay(EventStore::close)))
        .hasCauseInstanceOf(JournalException.Closed.class);
  }

  @Test
  @DisplayName("a store that is closed after a failed write lets its replays finish")
  void closeAfterReplaysLetsReplayFinish() throws Exception {
    await(closeDuringReplay(EventStore::closeAfterReplays));
  }

  /** Starts a replay, and closes the store before the replay has read its second event. */
  private CompletableFuture<Void> closeDuringReplay(Consumer<EventStore> close) throws Exception {
    try (EventStore store = open(directory)) {
      append(store, "a", 1, 10);
    }
    EventStore store = open(directory);
    var reading = new CompletableFuture<Void>();
    var proceed = new CompletableFuture<Void>();
    var replay =
        store.replay(
            "a",
            1,
            10,
            10,
            event -> {
              reading.complete(null);
              await(proceed);
            });
    await(reading);

    var closing = CompletableFuture.runAsync(() -> close.accept(store));
    Futures.awaitUntil(() -> store.append(List.of(event("b", 1))).isCompletedExceptionally());
    assertThat(closing).isNotDone();

    proceed.complete(null);
    await(closing);
    return replay;
  }

  @Test
  @DisplayName("a write that is larger than a segment is stored completely")
  void largeWrite() {
    var large = "x".repeat(3 * 1024 * 1024);
    try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
      await(store.append(List.of(event("a", 1, large), event("a", 2, large), event("a", 3))));
      append(store, "a", 4, 5);
    }
    try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
      List<Integer> sizes = new ArrayList<>();
      await(store.replay("a", 1, 9, 9, event -> sizes.add(event.event().bytes().length)));
      // The small events have the two-byte payloads "e3", "e4" and "e5".
      assertThat(sizes).containsExactly(large.length(), large.length(), 2, 2, 2);
    }
  }

  @Test
  @DisplayName("the files of deleted events are deleted or reused")
  void deletesFiles() throws IOException {
    try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
      for (int last = 20; last <= 1000; last += 20) {
        appendLarge(store, "a", last - 19, last);
        await(store.deleteThrough("a", last - 5));
      }
      // Without deletion, the 1000 events of 8 KiB would fill more than 125 segments.
      assertThat(SegmentFiles.list(directory)).hasSizeLessThan(8);
      assertThat(replayed(store, "a")).containsExactly(996L, 997L, 998L, 999L, 1000L);
    }
    try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
      assertThat(replayed(store, "a")).containsExactly(996L, 997L, 998L, 999L, 1000L);
    }
  }

  @Test
  @DisplayName(
      "if many segments are freed at once, eight of their files are kept for later segments")
  void reusesAllFreedFiles() throws IOException {
    try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
      appendLarge(store, "a", 1, 100);
      await(store.deleteThrough("a", 100));
      appendLarge(store, "a", 101, 106);
      var files = List.of(directory.toFile().list());
      assertThat(files).filteredOn(name -> name.endsWith(".spare")).hasSize(8);

      appendLarge(store, "a", 107, 156);

      assertThat(directory.toFile().list()).hasSameSizeAs(files);
    }
  }

  @Test
  @DisplayName(
      "events of an idle actor are copied to the newest segment, so that old files can be deleted")
  void copiesEventsOfIdleActor() throws IOException {
    try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
      append(store, "idle", 1, 5);
      append(store, "deleted", 1, 3);
      await(store.deleteThrough("deleted", 3));
      for (int last = 20; last <= 400; last += 20) {
        appendLarge(store, "busy", last - 19, last);
        await(store.deleteThrough("busy", last));
      }
      // Without copying, the idle actor's events would keep more than 50 segments on disk.
      assertThat(SegmentFiles.list(directory)).hasSizeLessThan(12);
      assertThat(replayed(store, "idle")).containsExactly(1L, 2L, 3L, 4L, 5L);
      append(store, "idle", 6, 7);
    }
    try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
      assertThat(replayed(store, "idle")).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L);
      assertThat(await(store.highestSequenceNr("deleted"))).isEqualTo(3);
      assertThat(await(store.highestSequenceNr("busy"))).isEqualTo(400);
    }
  }

  @Test
  @DisplayName("the space of deleted events is freed without further writes")
  void freesSpaceWhileIdle() throws IOException {
    try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
      appendLarge(store, "a", 1, 100);
      await(store.deleteThrough("a", 100));
      store.maintain();
      assertThat(SegmentFiles.list(directory)).hasSizeLessThan(3);
    }
  }
}
