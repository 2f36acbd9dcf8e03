package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.schema.FeedTopic;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/**
 * The topics and slices of the latest committed writes of entities, without their payloads. They
 * tell the writer which live queries a write concerns, so that the other queries send no request.
 *
 * <p>The commits of views are not recorded. They are in no feed, and must not answer a watch: its
 * node would pause after several useless replies, and get the next event late.
 */
final class RecentWrites {
  /** The maximum number of remembered topics, for all groups of a node together. */
  static final int MAX_CHANGES = 32_768;

  private record Change(long offset, int topic) {}

  /** Receives one topic of a write, with the slice of the write's persistence id. */
  interface Visitor {
    void visit(int topic, int slice);
  }

  private final int maxChanges;

  /** The newest first. */
  private final Deque<Change> changes = new ArrayDeque<>();

  /**
   * The changes above this offset are remembered: none, until a reader asks. It rises when the
   * oldest change is dropped. A reader that is further behind fetches all its feeds.
   */
  private long rememberedAfter = Long.MAX_VALUE;

  private long lastOffset;

  /**
   * @param begunAt the last offset of the earlier sessions, whose writes may have changed any feed
   */
  RecentWrites(int groups, long begunAt) {
    this.maxChanges = MAX_CHANGES / groups;
    this.lastOffset = begunAt;
  }

  long lastOffset() {
    return lastOffset;
  }

  /** Remembers the writes from now on. A group without live queries saves that work. */
  void startRemembering() {
    rememberedAfter = Math.min(rememberedAfter, lastOffset);
  }

  void add(IdRequest<?> write, long offset) {
    lastOffset = offset;
    if (offset > rememberedAfter) {
      FeedTopic.forEachOf(
          write,
          topic -> {
            changes.addFirst(new Change(offset, topic.hash()));
            if (changes.size() > maxChanges) {
              rememberedAfter = changes.removeLast().offset();
            }
          });
    }
  }

  /**
   * Visits the writes above an offset. If one of them may be forgotten, it visits none and returns
   * false, because an incomplete list would make readers skip entries.
   */
  boolean visitAfter(long offset, Visitor visitor) {
    if (offset < Math.min(rememberedAfter, lastOffset)) {
      return false;
    }
    for (var change : changes) {
      if (change.offset() <= offset) {
        break;
      }
      visitor.visit(change.topic(), Offsets.sliceOf(change.offset()));
    }
    return true;
  }

  /** The topics of the writes above an offset. Empty if one of these writes may be forgotten. */
  Optional<List<Integer>> topicsAfter(long offset) {
    var topics = new LinkedHashSet<Integer>();
    return visitAfter(offset, (topic, slice) -> topics.add(topic))
        ? Optional.of(List.copyOf(topics))
        : Optional.empty();
  }
}
