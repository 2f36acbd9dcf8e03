package io.pekkoraft.internal.eventstore.schema;

import static io.pekkoraft.internal.eventstore.schema.Topic.ANY_TAG;

import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.Feed.Kind;
import io.pekkoraft.internal.eventstore.ProjectionRequests.FindDeletions;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Remembers which feeds have lost events, because a view that is rebuilt from one would lack them.
 * A mark has only a slice and the hash of a {@link Topic}, since a tag may name a person.
 */
final class DeletionMarks {

  private static final int MAX_TAGS = 256;

  private final String id;
  private final Set<Integer> tags = new TreeSet<>();
  private boolean hasEvents;

  DeletionMarks(String persistenceId) {
    this.id = persistenceId;
  }

  void add(EventRecord deleted) {
    hasEvents = true;
    deleted
        .tags()
        .forEach(tag -> tags.add(new Topic(Kind.EVENTS_BY_TAG, Index.name(id, tag)).hash()));
  }

  void putIn(MutationBuilder change) {
    keys().forEach(key -> change.put(key, new byte[0]));
  }

  List<byte[]> keys() {
    if (!hasEvents) {
      return List.of();
    }
    var topics = new TreeSet<>(tags.size() > MAX_TAGS ? Set.of(ANY_TAG) : tags);
    topics.add(new Topic(Kind.EVENTS_BY_TYPE, Index.typeOf(id)).hash());
    topics.add(allEventsOf(id));
    return topics.stream().map(topic -> Keys.deletionMark(Slices.sliceOf(id), topic)).toList();
  }

  static boolean find(FindDeletions request, StoreView view) {
    for (var feed : request.feeds()) {
      var marks = new ArrayList<byte[]>();
      for (var topic : topicsOf(feed)) {
        IntStream.rangeClosed(request.slice(), request.lastSlice())
            .filter(feed::contains)
            .forEach(slice -> marks.add(Keys.deletionMark(slice, topic)));
      }
      if (!marks.isEmpty() && view.multiGet(marks).stream().anyMatch(Optional::isPresent)) {
        return true;
      }
    }
    return false;
  }

  private static List<Integer> topicsOf(Feed feed) {
    return switch (feed.kind()) {
      case EVENTS_BY_TAG -> List.of(Topic.of(feed).hash(), ANY_TAG);
      case EVENTS_BY_TYPE -> List.of(Topic.of(feed).hash());
      case ALL_EVENTS, IDS, EVENTS_BY_ID -> List.of(allEventsOf(feed.name()));
      case STATES_BY_TYPE, STATES_BY_TAG -> List.of(); // These never have a history.
    };
  }

  private static int allEventsOf(String qualifiedName) {
    return new Topic(Kind.ALL_EVENTS, Index.name(qualifiedName, "")).hash();
  }
}
