package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.GroupProgress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a node knows of one group. While it has live readers, one watch waits at the writer for the
 * next write. Only the cursors of that write's topics then fetch; for all others, the feed is
 * complete up to the watermark. So an idle reader causes no request.
 */
final class GroupWatch {

  /** After writes that concern no reader, so that a busy group does not answer for each batch. */
  private static final Duration PAUSE = Duration.ofMillis(10);

  /** A pause delays the next event, so a single snapshot or other write must not cause one. */
  private static final int UNRELATED_BEFORE_PAUSE = 4;

  final int slice;
  final FetchQueue fetches;

  private final Readers readers;
  private final Map<Integer, Set<Cursor>> byTopic = new LinkedHashMap<>();
  private final Set<FeedReader> awaitingWatermark = new LinkedHashSet<>();
  private int liveCursors;

  /** How many answers in a row have concerned no reader. */
  private long unrelated;

  /**
   * The topics of the writes up to this offset are known, so the next watch asks for later ones.
   */
  private long lastOffset;

  private long watermark;

  /** The highest that any reader has asked for. One request at a time serves them all. */
  private long wantedWatermark;

  /** Also true during the pause between two watches, so that a new reader starts no second one. */
  private boolean isAwaitingWrite;

  private boolean isRaising;

  GroupWatch(Readers readers, int slice, int maxFetches) {
    this.fetches = new FetchQueue(maxFetches);
    this.readers = readers;
    this.slice = slice;
  }

  /** The cursors know of all writes up to this offset. */
  long watermark() {
    return watermark;
  }

  long lastOffset() {
    return lastOffset;
  }

  void subscribe(Cursor cursor) {
    byTopic.computeIfAbsent(cursor.topic(), topic -> new LinkedHashSet<>()).add(cursor);
    liveCursors += cursor.reader.query().isLive() ? 1 : 0;
    if (!isAwaitingWrite) {
      awaitWrite();
    }
  }

  void unsubscribe(Cursor cursor) {
    byTopic.computeIfPresent(
        cursor.topic(),
        (topic, cursors) -> cursors.remove(cursor) && cursors.isEmpty() ? null : cursors);
    liveCursors -= cursor.reader.query().isLive() ? 1 : 0;
    awaitingWatermark.remove(cursor.reader);
    fetches.remove(cursor);
  }

  private void awaitWrite() {
    isAwaitingWrite = liveCursors > 0;
    if (isAwaitingWrite) {
      readers.ask(
          new Watch(slice, lastOffset, Watch.NEXT_WRITE, true),
          (progress, failure) -> {
            if (failure != null) {
              failed(failure);
              if (liveCursors > 0) {
                Readers.warnOfOutage(failure);
              }
            } else {
              unrelated = learn(progress) ? 0 : unrelated + 1;
              if (unrelated < UNRELATED_BEFORE_PAUSE) {
                awaitWrite();
                return;
              }
            }
            readers.host.schedule(PAUSE, this::awaitWrite);
          });
    }
  }

  /** Wakes the reader after the next answer, which may still be below {@code offset}. */
  void raiseWatermark(long offset, FeedReader reader) {
    awaitingWatermark.add(reader);
    wantedWatermark = Math.max(wantedWatermark, offset);
    if (!isRaising) {
      isRaising = true;
      readers.ask(
          new Watch(slice, lastOffset, wantedWatermark, true),
          (progress, failure) -> {
            isRaising = false;
            if (failure == null) {
              learn(progress);
            } else {
              failed(failure);
            }
          });
    }
  }

  /**
   * Takes the answer to a watch after an earlier value of {@link #lastOffset}. Answers may come in
   * any order, and from deposed writers.
   *
   * @return whether it concerns a reader
   */
  boolean learn(GroupProgress progress) {
    var woken = new LinkedHashSet<>(awaitingWatermark);
    awaitingWatermark.clear();
    // Without topics, any feed may have changed. The cursors learn it before the watermark moves.
    for (var topic : progress.topics().orElseGet(() -> List.copyOf(byTopic.keySet()))) {
      for (var cursor : byTopic.getOrDefault(topic, Set.of())) {
        cursor.changedUpTo(progress.lastOffset());
        woken.add(cursor.reader);
      }
    }
    // The promise of a deposed writer holds too, so neither number ever has to fall.
    lastOffset = Math.max(lastOffset, progress.lastOffset());
    watermark = Math.max(watermark, progress.watermark());
    woken.forEach(FeedReader::wake);
    return !woken.isEmpty();
  }

  /** Reports a failed request to all readers, so that those in a queue do not time out in turn. */
  void failed(Throwable failure) {
    byTopic.values().stream()
        .flatMap(Set::stream)
        .toList()
        .forEach(cursor -> cursor.reader.failed(failure));
  }
}
