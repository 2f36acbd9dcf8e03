package io.pekkoraft.internal.journal;

import static io.pekkoraft.internal.journal.JournalFixture.SMALL_SEGMENT_BYTES;
import static io.pekkoraft.internal.journal.JournalFixture.await;
import static io.pekkoraft.internal.journal.JournalFixture.event;
import static io.pekkoraft.internal.journal.JournalFixture.open;
import static io.pekkoraft.internal.journal.JournalFixture.replayed;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares a journal with a model after random writes, deletions, restarts and crashes. */
class RandomJournalTest {
  private static final int ROUNDS = 40;
  private static final int PAGE_BYTES = 4096;

  @TempDir Path directory;
  private final Map<String, Range> model = new HashMap<>();

  /** The sequence numbers (inclusive) of the events of a persistence id that are not deleted. */
  private record Range(long first, long last) {
    static final Range EMPTY = new Range(1, 0);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  @DisplayName("a journal has exactly the events that were written and not deleted")
  void equalsModel(long seed) throws IOException {
    var random = new Random(seed);
    for (int round = 0; round < ROUNDS; round++) {
      try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
        model.forEach((id, range) -> assertStored(store, id, range));
        for (int i = random.nextInt(30); i > 0; i--) {
          appendOrDelete(store, random);
        }
        model.forEach((id, range) -> assertStored(store, id, range));
      }
      if (random.nextBoolean()) {
        interruptWrite(random);
      }
    }
  }

  private static void assertStored(EventStore store, String id, Range range) {
    assertThat(replayed(store, id))
        .as(id)
        .isEqualTo(LongStream.rangeClosed(range.first(), range.last()).boxed().toList());
    assertThat(await(store.highestSequenceNr(id)))
        .as("highest sequence number of %s", id)
        .isEqualTo(range.last());
  }

  private void appendOrDelete(EventStore store, Random random) {
    // Ids with low numbers are chosen often, and those with high numbers rarely.
    String id = "id-" + random.nextInt(1 + random.nextInt(12));
    Range range = model.getOrDefault(id, Range.EMPTY);
    if (random.nextInt(4) == 0) {
      long through = range.first() + random.nextInt((int) (range.last() - range.first()) + 2) - 1;
      await(store.deleteThrough(id, through));
      model.put(id, new Range(Math.max(range.first(), through + 1), range.last()));
    } else {
      long next = range.last() + 1;
      var large = "x".repeat(random.nextInt(10_000));
      await(store.append(List.of(event(id, next, large), event(id, next + 1))));
      model.put(id, new Range(range.first(), next + 1));
    }
  }

  /**
   * Simulates a crash during a write: writes an event, then resets some pages of the file to their
   * earlier content.
   */
  private void interruptWrite(Random random) throws IOException {
    byte[] before;
    Path file;
    try (EventStore store = open(directory, SMALL_SEGMENT_BYTES)) {
      file = newestFile();
      before = Files.readAllBytes(file);
      String id = "id-0";
      long next = model.getOrDefault(id, Range.EMPTY).last() + 1;
      await(store.append(List.of(event(id, next, "x".repeat(20_000)))));
    }
    if (!newestFile().equals(file)) {
      model.compute(
          "id-0",
          (id, range) ->
              range == null ? new Range(1, 1) : new Range(range.first(), range.last() + 1));
      return; // The write went to a new segment and is left intact, so the model includes it.
    }
    byte[] after = Files.readAllBytes(file);
    int lostPages = 0;
    for (int page = 0; page < before.length; page += PAGE_BYTES) {
      int end = Math.min(page + PAGE_BYTES, before.length);
      boolean differs = !Arrays.equals(before, page, end, after, page, Math.min(end, after.length));
      if (differs && (lostPages == 0 || random.nextBoolean())) {
        System.arraycopy(before, page, after, page, end - page);
        lostPages++;
      }
    }
    // If no page differs, the write lies beyond the former end of the file, and is lost completely.
    Files.write(file, lostPages == 0 ? before : after);
  }

  private Path newestFile() throws IOException {
    List<Path> files = SegmentFiles.list(directory);
    return files.get(files.size() - 1);
  }
}
