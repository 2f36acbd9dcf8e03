package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.raft.wal.PayloadSerializer.SerializedPayload;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;

/** Opens journals, and writes and reads their events in tests. */
final class JournalFixture {
  static final int SMALL_SEGMENT_BYTES = 64 * 1024;

  /** The id of Pekko's serializer for strings. */
  private static final int STRING_SERIALIZER_ID = 20;

  private static final long ANY_TIMESTAMP = 7;

  static final WalExecutors EXECUTORS =
      new WalExecutors(
          ForkJoinPool.commonPool(), ForkJoinPool.commonPool(), ForkJoinPool.commonPool());

  private JournalFixture() {}

  static Wal open(Path directory) {
    return open(directory, 1024 * 1024);
  }

  static Wal open(Path directory, int segmentBytes) {
    return open(directory, segmentBytes, WalMetrics.NONE);
  }

  static Wal open(Path directory, int segmentBytes, WalMetrics metrics) {
    return Wal.open(
        new WalSettings(directory, segmentBytes),
        Optional.empty(),
        EXECUTORS,
        metrics,
        failed -> {});
  }

  static LogRecord event(String id, long sequenceNr) {
    return event(id, sequenceNr, "e" + sequenceNr);
  }

  static LogRecord event(String id, long sequenceNr, String text) {
    return RecordFormat.event(
        new WalEvent(
            id, sequenceNr, ANY_TIMESTAMP, "writer", "", serialized(text), Optional.empty()));
  }

  static SerializedPayload serialized(String text) {
    return new SerializedPayload(STRING_SERIALIZER_ID, "", text.getBytes(StandardCharsets.UTF_8));
  }

  static String text(SerializedPayload payload) {
    return new String(payload.bytes(), StandardCharsets.UTF_8);
  }

  /**
   * Appends the events with the sequence numbers {@code from} to {@code to} (inclusive), each in
   * its own write.
   */
  static void append(Wal wal, String id, long from, long to) {
    for (long sequenceNr = from; sequenceNr <= to; sequenceNr++) {
      await(wal.append(List.of(event(id, sequenceNr))));
    }
  }

  /** Like {@link #append}, but each event has a payload of 8 KiB. */
  static void appendLarge(Wal wal, String id, long from, long to) {
    for (long sequenceNr = from; sequenceNr <= to; sequenceNr++) {
      await(wal.append(List.of(event(id, sequenceNr, "x".repeat(8 * 1024)))));
    }
  }

  /** Replays all events of a persistence id, and returns their sequence numbers. */
  static List<Long> replayed(Wal wal, String id) {
    List<Long> sequenceNrs = new ArrayList<>();
    await(
        wal.replay(
            id, 1, Long.MAX_VALUE, Long.MAX_VALUE, event -> sequenceNrs.add(event.sequenceNr())));
    return sequenceNrs;
  }

  static <T> T await(CompletableFuture<T> future) {
    return future.orTimeout(60, TimeUnit.SECONDS).join();
  }
}
