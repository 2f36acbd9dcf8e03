package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.ProjectionIds;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Stands for a feed, regardless of its slice range. A feed is the ordered sequence of entries
 * (events, durable states or persistence ids) that one query reads. An example of a topic is
 * "events with the tag {@code orders}".
 *
 * <p>Topics connect writes with queries. {@link #forEachOf} lists the topics to which a write may
 * add entries, and a live query needs to fetch again only if the topic of its feed is among them.
 * {@link DeletionMarks} also uses topics, to record which feeds have lost events.
 */
public record FeedTopic(Kind kind, String name) {
  /**
   * A substitute for a topic's {@link #hash} that stands for all event tags. {@link DeletionMarks}
   * records a deleted event under the hashes of its topics. It uses this value for the tags if the
   * event has too many tags, or if its tags are unknown.
   */
  public static final int ANY_TAG = 0;

  /**
   * The single topic for all tags of durable states. The tags share a topic because a request that
   * deletes a state does not contain the state's tag.
   */
  private static final FeedTopic TAGGED_STATES = new FeedTopic(Kind.STATES_BY_TAG, "");

  public static FeedTopic of(Feed feed) {
    return feed.kind() == Kind.STATES_BY_TAG
        ? TAGGED_STATES
        : new FeedTopic(feed.kind(), feed.name());
  }

  /**
   * Returns a hash of this topic that is the same on all nodes. If two topics have the same hash, a
   * write to one topic can cause an unnecessary fetch by the live queries of the other.
   */
  public int hash() {
    return 31 * name.hashCode() + kind.name().hashCode();
  }

  /**
   * Visits each topic to which a write may add entries with new offsets. Each topic is visited
   * once.
   */
  public static void forEachOf(IdRequest<?> write, Consumer<FeedTopic> visitor) {
    var id = write.persistenceId();
    if (ProjectionIds.nameOf(id).isPresent()) {
      return; // This id stands for a projection, whose data does not appear in any feed.
    }
    var type = FeedIndex.typeOf(id);
    if (write instanceof Undelete undelete && !undelete.history().events().isEmpty()) {
      forEachOf(
          new Append(write.persistenceId(), Append.ANY, undelete.history().events()), visitor);
    }
    if (write instanceof Append append) {
      visitor.accept(new FeedTopic(Kind.IDS, FeedIndex.name(id, "")));
      visitor.accept(new FeedTopic(Kind.ALL_EVENTS, FeedIndex.name(id, "")));
      visitor.accept(new FeedTopic(Kind.EVENTS_BY_ID, id));
      visitor.accept(new FeedTopic(Kind.EVENTS_BY_TYPE, type));
      var tags = new TreeSet<String>();
      append.events().forEach(event -> tags.addAll(event.tags()));
      tags.forEach(
          tag -> visitor.accept(new FeedTopic(Kind.EVENTS_BY_TAG, FeedIndex.name(id, tag))));
    } else {
      visitor.accept(new FeedTopic(Kind.STATES_BY_TYPE, type));
      visitor.accept(TAGGED_STATES);
    }
  }
}
