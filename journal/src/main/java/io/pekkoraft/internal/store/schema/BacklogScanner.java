package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.FeedRequests.EventPlace;
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.SourceBacklog;
import io.pekkoraft.internal.store.SourceBacklog.Waiting;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Finds the backlog of a projection in one event group (a Raft group that stores a share of the
 * entities): the entries that the projection has not processed yet. Each entry, such as an event,
 * has an <em>offset</em>, which is its place in the order of all writes to the event store. A
 * projection reads <em>feeds</em>, such as all events with one tag, and has a <em>position</em> in
 * each feed, which is the offset up to which it has processed the feed. For each position, this
 * class searches the feed's index for the first and the last entry after that offset.
 *
 * <p>The search reads the index keys without checking whether their events are deleted. The keys of
 * a deleted event may remain, for example while the event is retained for a projection, and the
 * event counts until they have been removed. This is intended, because the projection may still
 * receive the event until then.
 */
final class BacklogScanner {
  /**
   * The maximum number of index entries that one search skips because they belong to slices outside
   * the feed. A feed covers only a range of Pekko's slices, whereas the index has the entries of
   * all slices of the group.
   */
  static final int MAX_ENTRIES = 16_384;

  /**
   * The maximum number of calls of {@link IndexScan#step} in one search. After many keys have been
   * removed, RocksDB must skip their tombstones one by one until it compacts them. A call normally
   * gives up after a limited number of consecutive tombstones, so this constant limits the time
   * spent on them.
   */
  private static final int MAX_STEPS = 192;

  private final ReadHandle handle;
  private final Feed feed;
  private int entries;
  private OptionalLong timestamp = OptionalLong.empty();

  private BacklogScanner(ReadHandle handle, Feed feed) {
    this.handle = handle;
    this.feed = feed;
  }

  static SourceBacklog find(FindBacklog request, ReadHandle handle) {
    var end = WriterHandover.lastOffset(handle);
    var waiting =
        request.positions().stream()
            .flatMap(position -> {
              var to = Math.min(end, SourceBacklog.targetOf(position, request.upTo()));
              return oldestBehind(position, to, handle).stream();
            });
    return new SourceBacklog(end, waiting.toList());
  }

  private static Optional<Waiting> oldestBehind(Position position, long to, ReadHandle handle) {
    var feed = position.feed();
    var index =
        switch (feed.kind()) {
          case EVENTS_BY_TYPE, ALL_EVENTS -> FeedIndex.EVENTS_BY_TYPE;
          case EVENTS_BY_TAG -> FeedIndex.EVENTS_BY_TAG;
          case STATES_BY_TYPE -> FeedIndex.STATES_BY_TYPE;
          case STATES_BY_TAG -> FeedIndex.STATES_BY_TAG;
          case IDS -> FeedIndex.IDS;
          case EVENTS_BY_ID -> throw new IllegalArgumentException(feed + " has no offsets.");
        };
    var names =
        feed.kind() == Feed.Kind.ALL_EVENTS
            ? IndexNames.of(handle, index).stream().filter(Namespace.of(feed.name())::contains)
            : Stream.of(feed.name());
    return names
        .flatMap(
            name -> new BacklogScanner(handle, feed).search(position, index, name, to).stream())
        .reduce((one, other) ->
            new Waiting(
                position,
                Math.min(one.timestamp(), other.timestamp()),
                Math.max(one.lastOffset(), other.lastOffset())));
  }

  private Optional<Waiting> search(Position position, FeedIndex index, String name, long to) {
    var scan = new IndexScan(handle, index, name, position.processedTo());
    var first = firstTimestamp(scan, to);
    if (first.isEmpty()) {
      return Optional.empty();
    }
    var searchedTo = Math.max(scan.position(), position.processedTo() + 1);
    var last = lastOffset(index, name, searchedTo, to).orElse(searchedTo);
    return Optional.of(new Waiting(position, first.getAsLong(), last));
  }

  /**
   * Returns the offset of the feed's last entry above {@code after} and up to {@code to}, or empty
   * if no entry is found. The search runs backward, and uses whatever remains of the {@link
   * #MAX_ENTRIES} budget after the search for the first entry.
   */
  private Optional<Long> lastOffset(FeedIndex index, String name, long after, long to) {
    var found = new ArrayList<Long>(1);
    if (after < to && entries < MAX_ENTRIES) {
      handle.scanBackward(
          Keys.indexEntry(index, name, after + 1),
          Keys.indexEntry(index, name, to + 1),
          (key, value) -> {
            if (feed.contains(Slices.sliceOf(new RecordInput(value).text()))) {
              found.add(Keys.numberOf(key));
            }
            return found.isEmpty() && ++entries < MAX_ENTRIES;
          });
    }
    return found.stream().findAny();
  }

  /**
   * Returns the timestamp of the feed's first entry after the position of {@code scan} and up to
   * the offset {@code to}. The result is empty only if there is certainly no such entry.
   *
   * <p>The result is 0, which means "unknown time", if the search reaches one of its limits, or if
   * the event or durable state to which the index refers is missing. The projection then still
   * counts as behind.
   */
  private OptionalLong firstTimestamp(IndexScan scan, long to) {
    for (var step = 0; step < MAX_STEPS; step++) {
      if (scan.step(to, (key, value) -> visit(new RecordInput(value)))) {
        return timestamp;
      }
    }
    return OptionalLong.of(0);
  }

  private boolean visit(RecordInput entry) {
    var id = entry.text();
    if (feed.contains(Slices.sliceOf(id))) {
      timestamp = OptionalLong.of(timestampOf(new Keys(id), entry.number()).orElse(0L));
    } else if (++entries == MAX_ENTRIES) {
      timestamp = OptionalLong.of(0);
    }
    return timestamp.isEmpty();
  }

  private Optional<Long> timestampOf(Keys keys, long number) {
    return feed.isOfStates()
        ? handle.get(keys.state()).map(value -> DurableStateRules.Stored.decode(value).timestamp())
        : handle
            .get(keys.event(number))
            .map(value -> EventRules.Stored.decode(value).event().timestamp());
  }

  static EventPlace locate(LocateEvent request, ReadHandle handle) {
    var id = request.persistenceId();
    var head = EntityHead.require(handle, id);
    var event = handle.get(new Keys(id).event(request.sequenceNr())).map(EventRules.Stored::decode);
    return new EventPlace(
        head.highest(),
        event.map(EventRules.Stored::offset).orElseGet(() -> WriterHandover.lastOffset(handle)),
        event.map(it -> List.copyOf(it.event().sortedTags())),
        head.sweptTo() > 0);
  }
}
