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
 * Remembers the topics, slices and offsets (positions in the order of all writes) of a Raft group's
 * latest committed entity writes, without their payloads. A topic is the hash of something that a
 * query can select, such as a tag, an entity type or a persistence id. {@link PendingWatches} uses
 * this history to answer watches, which are the long polls of a node's live queries. The reply
 * shows which queries a write concerns, so that the other queries need not send a request.
 *
 * <p>The writes with which projections store their progress and read models are not recorded. No
 * query delivers them, so they must not cause a reply to a watch. After several replies without
 * anything new for its queries, a node pauses before it sends its next watch, and would then
 * receive the next event late.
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

  /** The remembered topics with the offsets of their writes, the newest first. */
  private final Deque<Change> changes = new ArrayDeque<>();

  /**
   * The offset above which all changes are remembered. It is {@code Long.MAX_VALUE} until {@link
   * #startRemembering} is called, and afterwards rises as the oldest changes are dropped. If a
   * node's watch asks about earlier writes, the reply cannot show which queries they concern. Each
   * of the node's live queries that reads this group must then request its new events.
   */
  private long rememberedAfter = Long.MAX_VALUE;

  private long lastOffset;

  /**
   * Creates an empty history for one {@link WriterSession}, which is one period in which this node
   * is the only one that executes the group's writes.
   *
   * @param begunAt the group's last committed offset at the start of the session. The topics of the
   *     writes up to this offset are unknown, so those writes may concern any query
   */
  RecentWrites(int groups, long begunAt) {
    this.maxChanges = MAX_CHANGES / groups;
    this.lastOffset = begunAt;
  }

  long lastOffset() {
    return lastOffset;
  }

  /**
   * Starts to remember writes, if this has not started yet. A group without live queries never
   * calls this method, and so avoids the cost.
   */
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
   * Visits the topics of all writes above an offset, and returns true. If this history might be
   * missing one of these writes, this method visits nothing and returns false, because an
   * incomplete list would make readers skip entries.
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

  /**
   * Returns the distinct topics of the writes above an offset, or empty if this history might be
   * missing one of these writes.
   */
  Optional<List<Integer>> topicsAfter(long offset) {
    var topics = new LinkedHashSet<Integer>();
    return visitAfter(offset, (topic, slice) -> topics.add(topic))
        ? Optional.of(List.copyOf(topics))
        : Optional.empty();
  }
}
