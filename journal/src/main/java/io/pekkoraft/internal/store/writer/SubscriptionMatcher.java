package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.FeedSubscription.Update;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Determines which subscriptions of one {@link Watch} are affected by new writes. A watch is the
 * long poll that a node sends to a Raft group of the event store on behalf of the node's live
 * queries. The group's leader may hold the watch instead of answering it at once. Each subscription
 * of the watch selects a feed (the entries that one query reads) by slice range and topic. A topic
 * is what the query selects, such as a tag or an entity type.
 *
 * <p>In a busy group, a watch may be held during thousands of writes to other feeds. The matcher
 * therefore remembers how far it has examined the {@link RecentWrites}, and examines each write
 * only once.
 */
final class SubscriptionMatcher {
  private final Watch watch;
  private final RecentWrites writes;

  /**
   * For each topic hash, the indexes of the matching subscriptions in the watch's list of
   * subscriptions.
   */
  private final Map<Integer, List<Integer>> positionsByTopic = new LinkedHashMap<>();

  private final BitSet changed = new BitSet();
  private long examinedTo;

  /**
   * True if a write may have been missing from {@link RecentWrites} when it was to be examined. Any
   * subscribed feed may then have changed.
   */
  private boolean hasMissedWrite;

  SubscriptionMatcher(Watch watch, RecentWrites writes) {
    this.watch = watch;
    this.writes = writes;
    this.examinedTo = watch.after();
    for (var position = 0; position < watch.subscriptions().size(); position++) {
      var topic = watch.subscriptions().get(position).topic();
      positionsByTopic.computeIfAbsent(topic, unused -> new ArrayList<>()).add(position);
    }
  }

  /** Returns true if a committed write may have changed one of the subscribed feeds. */
  boolean hasMatch() {
    examineNewWrites();
    return hasMissedWrite || !changed.isEmpty();
  }

  /**
   * Returns one update for each subscription, which states only whether its feed may have changed.
   * {@link PendingWatches} reads the new entries afterward if they are needed. Returns an empty
   * list if a write was missed, because the changes are then unknown.
   */
  List<Update> updates() {
    examineNewWrites(); // A write may have committed since the held watches were last checked.
    var updates = new ArrayList<Update>();
    for (var position = 0; position < watch.subscriptions().size(); position++) {
      updates.add(new Update(changed.get(position), Optional.empty()));
    }
    return hasMissedWrite ? List.of() : updates;
  }

  private void examineNewWrites() {
    if (writes.lastOffset() > examinedTo) {
      hasMissedWrite |= !writes.visitAfter(examinedTo, this::examine);
      examinedTo = writes.lastOffset();
    }
  }

  private void examine(int topic, int slice) {
    for (int position : positionsByTopic.getOrDefault(topic, List.of())) {
      if (watch.subscriptions().get(position).contains(slice)) {
        changed.set(position);
      }
    }
  }
}
