package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EntityInventory;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Builds the {@link EntityInventory} of one entity, which describes the stored data for the tools
 * that repair or delete entities. A repair is an administrative change of the entity's history,
 * such as replacing an event. Unlike normal reads, the inspection tolerates missing events and a
 * missing durable state, so that a damaged entity can still be deleted.
 *
 * <p>The inspection reads the requested range of events from the newest to the oldest. The field
 * {@code expected} is the sequence number that should come next, and {@code lastGap} is the highest
 * expected number in place of which an older event was found.
 *
 * <p>The field {@code lastOffsets} holds, for each {@link FeedTopic}, the highest offset (position
 * in the order of all writes) among the inspected events and the durable state. It is keyed by the
 * topic's hash. A topic is what a query selects, such as a tag.
 */
final class EntityInspection {
  /**
   * An inspection stops its scan of the events once it has read more than this number of bytes.
   * This limits how long the inspection of a long history occupies a thread. If the scan stops at
   * this limit, {@code unreadTo} is the offset of the newest event that {@code lastOffsets} does
   * not cover.
   */
  private static final int MAX_EVENT_BYTES = 16 << 20;

  private final String id;
  private final Keys keys;
  private final EntityHead head;
  private final ReadHandle handle;
  private final Map<Integer, Long> lastOffsets = new TreeMap<>();
  private long eventBytes;
  private long unreadTo;
  private long expected;
  private long lastGap;

  EntityInspection(String persistenceId, EntityHead head, ReadHandle handle) {
    this.id = persistenceId;
    this.keys = new Keys(persistenceId);
    this.head = head;
    this.handle = handle;
  }

  /**
   * Returns a string that normally changes when the entity gets a new event, a different newest
   * snapshot or a new durable state, or when the entity is repaired.
   *
   * <p>The sequence number of a deleted entity can be reset to 0, so an old and a new history may
   * reach the same number. To distinguish them, the string includes the offset of the entity's
   * first event or of its last repair ({@link RepairFence}), whichever is later.
   */
  String version() {
    var snapshot =
        SnapshotRules.list(keys, head, 1, handle).stream()
            .map(it -> "-" + it.sequenceNr() + "-" + it.timestamp())
            .findFirst();
    var since = Math.max(head.firstOffset(), RepairFence.repairedAt(keys, handle));
    return since + "-" + head.highest() + "-" + head.revision() + snapshot.orElse("");
  }

  EntityInventory read(SequenceRange events) {
    var from = Math.max(events.from(), head.deletedTo() + 1);
    var to = Math.min(events.to(), head.highest());
    if (from <= to) {
      expected = to;
      handle.scanBackward(keys.event(from), Keys.after(keys.event(to)), this::visit);
    }
    var times = new ArrayList<>(List.of(0L));
    EventRules.find(keys, head.highest(), head, handle)
        .ifPresent(it -> times.add(it.event().timestamp()));
    var snapshots = SnapshotRules.list(keys, head, Integer.MAX_VALUE, handle);
    snapshots.forEach(it -> times.add(it.timestamp()));
    var stateOrTombstone = DurableStateRules.find(id, head, handle);
    var state = stateOrTombstone.filter(it -> it.blob().isPresent());
    state.ifPresent(it -> times.add(it.timestamp()));
    stateOrTombstone.ifPresent(it -> {
      add(new FeedTopic(Kind.STATES_BY_TYPE, FeedIndex.typeOf(id)), it.offset());
      add(new FeedTopic(Kind.STATES_BY_TAG, FeedIndex.name(id, it.tag())), it.offset());
    });
    return new EntityInventory(
        head.summary(id),
        version(),
        head.erasedAt(),
        firstEvent(),
        snapshots,
        state.isPresent(),
        Collections.max(times),
        ReplacementRules.lastOffset(keys, handle),
        RepairFence.repairedAt(keys, handle),
        lastOffsets,
        unreadTo,
        lastGap);
  }

  /**
   * Returns the sequence number of the first event that is not deleted, or the highest number plus
   * one if there is no such event. The result cannot be computed from {@code head.deletedTo()},
   * because a history that was migrated from another journal may start at any sequence number.
   */
  private long firstEvent() {
    var found = new ArrayList<Long>();
    if (head.deletedTo() < head.highest()) {
      handle.scan(
          keys.event(head.deletedTo() + 1),
          Keys.after(keys.event(head.highest())),
          (key, value) -> !found.add(Keys.numberOf(key)));
    }
    return found.isEmpty() ? head.highest() + 1 : found.get(0);
  }

  private boolean visit(byte[] key, byte[] value) {
    if (Keys.numberOf(key) < expected) {
      lastGap = Math.max(lastGap, expected);
    }
    expected = Keys.numberOf(key) - 1;
    var stored = EventRules.Stored.decode(value);
    eventBytes += key.length + value.length;
    if (eventBytes > MAX_EVENT_BYTES) {
      unreadTo = stored.offset();
      return false;
    }
    FeedTopic.forEachOf(
        new Append(id, Append.ANY, List.of(stored.event())), topic -> add(topic, stored.offset()));
    return true;
  }

  private void add(FeedTopic topic, long offset) {
    lastOffsets.merge(topic.hash(), offset, Math::max);
  }
}
