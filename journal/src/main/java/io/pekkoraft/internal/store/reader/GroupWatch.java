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
 * Tracks the progress of one event group (a Raft group that stores a share of the entities) for all
 * readers on this node, and notifies the readers of new writes. A reader runs one query. It has a
 * {@link FeedCursor} in this group for each of its feeds, which are sequences of entries such as
 * all events with one tag. A cursor is <em>live</em> if its query keeps waiting for new entries.
 *
 * <p>If each live query polled the group, even idle queries would cause load. Instead, while the
 * node has live readers, this class normally keeps a <em>watch</em> pending: a long-poll request
 * that the group's writer (the actor on the leader's node that handles the group's requests) holds
 * until the next write, or for a limited time. For a feed that has not changed, the response only
 * advances the group's <em>watermark</em>, the offset (a position in the order of all writes) at or
 * below which the group will commit no further write.
 *
 * <p>The watch lists the feeds of the live cursors as <em>subscriptions</em>. Normally, only a
 * write to one of these feeds then ends the wait early, and the response can include the new
 * entries. An event therefore usually costs one request, and only on the nodes that read the event.
 *
 * <p>A node may have too many live cursors to list them all in each request. The writer then
 * responds after any write, and reports the <em>topics</em> of the write (for example, hashes of
 * its tags, entity type and persistence id). Cursors that have one of these topics but no
 * subscription fetch the new entries themselves.
 */
final class GroupWatch {

  /**
   * The delay before the next watch after a failure, or after several responses that concern no
   * reader on this node. The delay keeps a busy group from sending a response for every batch that
   * it writes.
   */
  private static final Duration PAUSE = Duration.ofMillis(10);

  /**
   * The number of consecutive responses that must concern no reader before the next watch is
   * delayed by {@link #PAUSE}. The delay also postpones the next event, so a single unrelated
   * write, such as an entity's snapshot, must not cause the delay.
   */
  private static final int UNRELATED_BEFORE_PAUSE = 4;

  /**
   * The maximum number of subscriptions in one watch. This bounds the size of the request, which is
   * sent again after each response.
   */
  static final int MAX_SUBSCRIPTIONS = 64;

  final int slice;
  final FetchQueue fetches;

  private final NodeReaders readers;
  private final Map<Integer, Set<FeedCursor>> byTopic = new LinkedHashMap<>();
  private final Set<FeedReader> awaitingWatermark = new LinkedHashSet<>();

  /**
   * The cursors of live queries, oldest first. The oldest cursors are subscribed first, so that
   * short-lived queries do not take the subscriptions away from long-running projections.
   */
  private final Set<FeedCursor> liveCursors = new LinkedHashSet<>();

  /** The number of consecutive responses that have concerned no reader. */
  private long unrelated;

  /**
   * The offset of the group's last write, as far as this class knows. The cursors have been
   * notified of the writes up to this offset, so the next watch asks only about later writes.
   */
  private long lastOffset;

  private long watermark;

  /**
   * The highest watermark that any reader has requested through {@link #raiseWatermark}. That
   * method sends a single request at a time on behalf of all readers.
   */
  private long wantedWatermark;

  /**
   * True while a watch for the next write is pending, not counting a {@linkplain #isSuperseded
   * superseded} watch. The flag is also true during the delay between two watches, so that a new
   * reader does not start a second watch.
   */
  private boolean isAwaitingWrite;

  /**
   * The pending watch that has subscriptions, or null if there is no such watch. At most one watch
   * with subscriptions is pending at a time, which bounds the memory for the pages of entries in
   * the responses.
   */
  private @Nullable Watch subscribing;

  /**
   * True if a live cursor was added after {@link #subscribing} was sent, and that watch waits only
   * for writes to its subscribed feeds, so that it could miss a write to the new cursor's feed.
   * That watch is then <em>superseded</em>: further watches are sent without waiting for its
   * response.
   */
  private boolean isSuperseded;

  private boolean isRaising;

  GroupWatch(NodeReaders readers, int slice, int maxFetches) {
    this.fetches = new FetchQueue(maxFetches);
    this.readers = readers;
    this.slice = slice;
  }

  /**
   * Returns the group's watermark. The group will commit no further write at or below this offset,
   * and the cursors have been notified of all writes up to it.
   */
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

  /**
   * Sends a watch unless one is already pending or scheduled. Called when a reader's pause (see
   * {@link #offerPause}) has ended, because no watch is sent while all live readers are paused.
   */
  void resume() {
    if (!isAwaitingWrite) {
      awaitWrite();
    }
  }

  /**
   * Lets the consumer of each live query, such as a projection, pause the query's reader (see
   * {@link ReadPacing}). The entries that are written during the pause are normally read together
   * afterward, instead of causing a request for each write. Such a pause is unrelated to {@link
   * #PAUSE}.
   *
   * <p>A consumer may pause its reader even if the feeds of its query have not changed. One watch
   * serves all live readers, so this class keeps sending watches unless all of them pause.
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
   * Sends a watch for the next write, unless there is no live reader or all live readers are
   * paused.
   *
   * <p>A request cannot be canceled, and only one watch with subscriptions may be pending. Until a
   * {@linkplain #isSuperseded superseded} watch has been answered, the watches that replace it
   * therefore have no subscriptions and wait for any write.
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
      // Ignore the response, because the watches that have replaced this watch report all writes
      // and any outage.
      return;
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

  /**
   * Asks the group to raise its watermark to at least {@code offset}. A reader delivers the entries
   * of all groups in offset order, so before it delivers an entry it must know that this group will
   * commit no earlier write.
   *
   * <p>The reader is woken when the next response to a watch is processed, even if the watermark is
   * still below {@code offset} at that point.
   */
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
   * Processes the response to a watch without subscriptions. The watch must have asked about the
   * writes after the current or an earlier value of {@link #lastOffset}. Responses may arrive in
   * any order, and may come from a writer that has already been replaced.
   */
  void learn(GroupProgress progress) {
    learn(progress, List.of(), 0);
  }

  /**
   * Processes the response to a watch: updates the last offset and the watermark, passes the
   * included pages to their cursors, and wakes the affected readers.
   *
   * @param subscribers the cursors for which the watch had subscriptions, in the order of the
   *     subscriptions
   * @param after the offset after which the included pages start
   * @return true if the response concerned at least one reader
   */
  private boolean learn(GroupProgress progress, List<FeedCursor> subscribers, long after) {
    var updates = progress.updates();
    var changed = new LinkedHashSet<FeedCursor>();
    // If the response does not list the topics, assume that any feed may have changed.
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
    // Notify the cursors before the watermark advances. Otherwise a cursor would skip to the new
    // watermark and miss the new entries.
    for (var cursor : changed) {
      cursor.changedUpTo(progress.lastOffset());
      woken.add(cursor.reader);
    }
    // Keep the highest values, because responses may arrive out of order. The values from a writer
    // that has since been replaced remain valid.
    lastOffset = Math.max(lastOffset, progress.lastOffset());
    watermark = Math.max(watermark, progress.watermark());
    // Hand over all pages before advancing any reader. Otherwise a reader with several feeds would
    // fetch entries that a later page of this response already contains.
    var refilled = new LinkedHashSet<FeedReader>();
    for (var i = 0; i < updates.size(); i++) {
      var cursor = subscribers.get(i);
      if (updates.get(i).page().filter(page -> cursor.offer(page, after)).isPresent()) {
        refilled.add(cursor.reader);
      }
    }
    for (var reader : woken) {
      if (refilled.contains(reader)) {
        // This reader has received a page, so the node's memory limit for buffered entries must be
        // checked. advance() delivers entries and then has the ReadBudget enforce that limit.
        // wake() would skip the check if the query's consumer is not waiting for entries.
        reader.advance();
      } else {
        reader.wake();
      }
    }
    return !woken.isEmpty();
  }

  /**
   * Reports a failed request to all readers of this group, so that readers with a queued fetch do
   * not each have to wait for their own timeout.
   */
  void failed(Throwable failure) {
    byTopic.values().stream()
        .flatMap(Set::stream)
        .toList()
        .forEach(cursor -> cursor.reader.failed(failure));
  }
}
