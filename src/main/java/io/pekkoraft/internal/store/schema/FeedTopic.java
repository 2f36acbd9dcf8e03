package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.ProjectionIds;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Connects a write with the feeds to which it may add entries. */
public record FeedTopic(Kind kind, String name) {
  /** The hash of a deletion mark that stands for all tags, where they are many or unknown. */
  public static final int ANY_TAG = 0;

  /** The deletion of a state does not name its tag, so all tags of states share a topic. */
  private static final FeedTopic TAGGED_STATES = new FeedTopic(Kind.STATES_BY_TAG, "");

  public static FeedTopic of(Feed feed) {
    return feed.kind() == Kind.STATES_BY_TAG
        ? TAGGED_STATES
        : new FeedTopic(feed.kind(), feed.name());
  }

  /** The same on all nodes. If two topics share it, a reader fetches in vain. */
  public int hash() {
    return 31 * name.hashCode() + kind.name().hashCode();
  }

  /** Visits each topic of a write once. */
  public static void forEachOf(IdRequest<?> write, Consumer<FeedTopic> visitor) {
    var id = write.persistenceId();
    if (ProjectionIds.nameOf(id).isPresent()) {
      return; // Rows and offsets are in no feed.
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
