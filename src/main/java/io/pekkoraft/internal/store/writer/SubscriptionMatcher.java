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
 * Finds the subscriptions of one held {@link Watch} whose feeds have changed. In a busy group, a
 * watch may be held during thousands of writes to other feeds, so each write is examined only once.
 */
final class SubscriptionMatcher {
  private final Watch watch;
  private final RecentWrites writes;

  /** The positions of the subscriptions in the watch. */
  private final Map<Integer, List<Integer>> positionsByTopic = new LinkedHashMap<>();

  private final BitSet changed = new BitSet();
  private long examinedTo;

  /** True if the writer has forgotten a write before it was examined. */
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

  /** Whether a committed write may have changed a subscribed feed. */
  boolean hasMatch() {
    examineNewWrites();
    return hasMissedWrite || !changed.isEmpty();
  }

  /** Returns an update without a page for each subscription, or none if a write was missed. */
  List<Update> updates() {
    examineNewWrites(); // A write may have committed since the last check of the held watches.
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
