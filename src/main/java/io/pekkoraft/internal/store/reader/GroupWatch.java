package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.GroupProgress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a node knows of one group. While it has live readers, one watch waits at the writer for the
 * next write, so an idle reader causes no request. For a feed that has not changed, the reply only
 * moves the watermark up to which the feed is complete.
 *
 * <p>The watch names the feeds of the live cursors as <em>subscriptions</em>. The writer then
 * answers only after a write to one of them, and adds the new entries to its reply. So an event
 * costs one request, and only on the nodes that read it.
 *
 * <p>A node may have too many live cursors to name them in each request. Its watch is then answered
 * after any write, with the topics of that write, and the other cursors of these topics fetch.
 */
final class GroupWatch {

  /** After writes that concern no reader, so that a busy group does not answer for each batch. */
  private static final Duration PAUSE = Duration.ofMillis(10);

  /** A pause delays the next event, so a single snapshot or other write must not cause one. */
  private static final int UNRELATED_BEFORE_PAUSE = 4;

  /** Bounds the size of a watch, which is sent again after each reply. */
  static final int MAX_SUBSCRIPTIONS = 64;

  final int slice;
  final FetchQueue fetches;

  private final NodeReaders readers;
  private final Map<Integer, Set<FeedCursor>> byTopic = new LinkedHashMap<>();
  private final Set<FeedReader> awaitingWatermark = new LinkedHashSet<>();

  /** The oldest first, so that short queries do not take the subscriptions of projections. */
  private final Set<FeedCursor> liveCursors = new LinkedHashSet<>();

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

  /**
   * The unanswered watch that has subscriptions. There is at most one, which bounds the memory for
   * the pages in replies.
   */
  private @Nullable Watch subscribing;

  /** True if {@link #subscribing} would not report the writes for a newer cursor. */
  private boolean isSuperseded;

  private boolean isRaising;

  GroupWatch(NodeReaders readers, int slice, int maxFetches) {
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

  void subscribe(FeedCursor cursor) {
    byTopic.computeIfAbsent(cursor.topic(), topic -> new LinkedHashSet<>()).add(cursor);
    if (!cursor.reader.query().isLive()) {
      return;
    }
    liveCursors.add(cursor);
    if (subscribing != null && subscribing.isSelective() && !isSuperseded) {
      isSuperseded = true;
      awaitWrite();
    } else if (!isAwaitingWrite) {
      awaitWrite();
    }
  }

  /** Called when a reader's pause has ended. No watch is sent while all live readers pause. */
  void resume() {
    if (!isAwaitingWrite) {
      awaitWrite();
    }
  }

  /**
   * Offers a pause to all live readers, including those whose feeds are quiet. A watch names all of
   * them, so a pause saves requests only if all take part.
   */
  private void offerPause() {
    List.copyOf(liveCursors).forEach(cursor -> cursor.reader.pauseAfterReportOf(this));
  }

  void unsubscribe(FeedCursor cursor) {
    byTopic.computeIfPresent(
        cursor.topic(),
        (topic, cursors) -> cursors.remove(cursor) && cursors.isEmpty() ? null : cursors);
    liveCursors.remove(cursor);
    awaitingWatermark.remove(cursor.reader);
    fetches.remove(cursor);
  }

  /**
   * A request can't be canceled. So until a superseded watch is answered, the watches that replace
   * it have no subscriptions, and wait for any write.
   */
  private void awaitWrite() {
    isAwaitingWrite = !liveCursors.stream().allMatch(cursor -> cursor.reader.isPaused());
    if (!isAwaitingWrite) {
      return;
    }
    var subscribers = liveCursors.stream().limit(isSuperseded ? 0 : MAX_SUBSCRIPTIONS).toList();
    var watch =
        new Watch(
            slice,
            lastOffset,
            Watch.NEXT_WRITE,
            /* waits= */ true,
            subscribers.stream().map(cursor -> cursor.subscriptionAfter(lastOffset)).toList(),
            /* isSelective= */ subscribers.size() == liveCursors.size());
    if (!subscribers.isEmpty()) {
      subscribing = watch;
    }
    readers.ask(watch, (progress, failure) -> onAnswer(watch, subscribers, progress, failure));
  }

  private void onAnswer(
      Watch watch,
      List<FeedCursor> subscribers,
      @Nullable GroupProgress progress,
      @Nullable Throwable failure) {
    var hasSuccessor = watch == subscribing && isSuperseded;
    if (watch == subscribing) {
      subscribing = null;
      isSuperseded = false;
    }
    if (hasSuccessor) {
      return; // The watches that have replaced this one report all writes, and any outage.
    }
    if (failure != null) {
      failed(failure);
      if (!liveCursors.isEmpty()) {
        NodeReaders.warnOfOutage(failure);
      }
    } else {
      unrelated = learn(progress, subscribers, watch.after()) ? 0 : unrelated + 1;
      if (unrelated == 0) {
        offerPause();
      }
      if (unrelated < UNRELATED_BEFORE_PAUSE) {
        awaitWrite();
        return;
      }
    }
    readers.host.schedule(PAUSE, this::awaitWrite);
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
   */
  void learn(GroupProgress progress) {
    learn(progress, List.of(), 0);
  }

  /**
   * @param subscribers the cursors of the watch's subscriptions, in their order
   * @param after the offset after which the pages begin
   * @return whether the answer concerns a reader
   */
  private boolean learn(GroupProgress progress, List<FeedCursor> subscribers, long after) {
    var updates = progress.updates();
    var changed = new LinkedHashSet<FeedCursor>();
    // Without topics, any feed may have changed.
    for (var topic : progress.topics().orElseGet(() -> List.copyOf(byTopic.keySet()))) {
      changed.addAll(byTopic.getOrDefault(topic, Set.of()));
    }
    for (var i = 0; i < updates.size(); i++) {
      if (!updates.get(i).hasChanged()) {
        changed.remove(subscribers.get(i));
      }
    }
    var woken = new LinkedHashSet<>(awaitingWatermark);
    awaitingWatermark.clear();
    // The cursors learn of their changes before the watermark moves.
    for (var cursor : changed) {
      cursor.changedUpTo(progress.lastOffset());
      woken.add(cursor.reader);
    }
    // The promise of a deposed writer holds too, so neither number ever has to fall.
    lastOffset = Math.max(lastOffset, progress.lastOffset());
    watermark = Math.max(watermark, progress.watermark());
    // All pages are taken first. A reader with several feeds would otherwise fetch the later ones.
    var refilled = new LinkedHashSet<FeedReader>();
    for (var i = 0; i < updates.size(); i++) {
      var cursor = subscribers.get(i);
      if (updates.get(i).page().filter(page -> cursor.offer(page, after)).isPresent()) {
        refilled.add(cursor.reader);
      }
    }
    for (var reader : woken) {
      if (refilled.contains(reader)) {
        reader.advance(); // Also without demand, because it enforces the budget.
      } else {
        reader.wake();
      }
    }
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
