package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.FeedPage.Entry;
import io.pekkoraft.internal.eventstore.FeedPosition;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads one page of a feed: first a stretch of its index, then the records that it refers to. */
final class FeedScan {
  /** Also counts the index entries of other slices and of deleted events. */
  static final int MAX_INDEX_ENTRIES = 512;

  private static final int MAX_BYTES = 256 << 10;

  private record Reference(long offset, String persistenceId, long number) {}

  private record Id(Keys keys, Head head) {}

  private final Fetch request;
  private final StoreView view;
  private final Map<String, Id> ids = new LinkedHashMap<>();

  private FeedScan(Fetch request, StoreView view) {
    this.request = request;
    this.view = view;
  }

  static FeedPage read(Fetch request, StoreView view) {
    var scan = new FeedScan(request, view);
    return switch (request.feed().kind()) {
      case EVENTS_BY_TYPE -> scan.read(Index.EVENTS_BY_TYPE);
      case EVENTS_BY_TAG -> scan.read(Index.EVENTS_BY_TAG);
      case STATES_BY_TYPE -> scan.read(Index.STATES_BY_TYPE);
      case STATES_BY_TAG -> scan.read(Index.STATES_BY_TAG);
      case IDS -> scan.read(Index.IDS);
      case EVENTS_BY_ID -> scan.replay(request.feed().name());
    };
  }

  private FeedPage replay(String id) {
    var head = Head.read(view, id);
    var page =
        Events.replay(new Replay(id, request.from(), request.to(), Long.MAX_VALUE), head, view);
    var entries =
        page.events().stream()
            .map(event -> Entry.of(new FeedPosition(event.sequenceNr(), 0), id, event))
            .toList();
    var readTo =
        page.hasMore() ? page.nextSequenceNr() - 1 : Math.min(request.to(), head.highest());
    return new FeedPage(entries, new FeedPosition(readTo, 0), head.highest());
  }

  private FeedPage read(Index index) {
    var end = WriterHandover.lastOffset(view);
    var seen = request.seen();
    if (seen.offset() > end) {
      throw new SequenceConflict(
          "it is at position " + seen.offset() + " of a group that ends at " + end);
    }
    var readTo = Math.min(request.to(), end);
    var references = references(index, readTo);
    if (references.size() == MAX_INDEX_ENTRIES) {
      readTo = references.get(MAX_INDEX_ENTRIES - 1).offset();
    }
    var positions = Timelines.read(view, seen.offset(), readTo);
    if (!positions.apply(seen.offset()).equals(seen)) {
      throw new SequenceConflict("its position " + seen.offset() + " belongs to another history");
    }
    var entries = new ArrayList<Entry>();
    var bytes = 0;
    for (var reference : references) {
      var entry = load(reference, positions.apply(reference.offset()));
      bytes += entry.map(FeedScan::sizeOf).orElse(0);
      if (bytes > MAX_BYTES && !entries.isEmpty()) {
        readTo = reference.offset() - 1;
        break;
      }
      entry.ifPresent(entries::add);
    }
    return new FeedPage(entries, positions.apply(readTo), end);
  }

  private List<Reference> references(Index index, long to) {
    var name = request.feed().name();
    var references = new ArrayList<Reference>();
    if (request.from() <= to) {
      view.scan(
          Keys.indexEntry(index, name, request.from()),
          Keys.indexEntry(index, name, to + 1),
          (key, value) -> {
            var in = new RecordInput(value);
            references.add(new Reference(Keys.numberOf(key), in.text(), in.number()));
            return references.size() < MAX_INDEX_ENTRIES;
          });
    }
    return references;
  }

  private Optional<Entry> load(Reference reference, FeedPosition position) {
    var name = reference.persistenceId();
    if (!request.feed().contains(Slices.sliceOf(name))) {
      return Optional.empty();
    }
    if (request.feed().kind() == Feed.Kind.IDS) {
      return Optional.of(new Entry(position, name, 0, 0, Optional.empty(), "", Optional.empty()));
    }
    if (request.feed().isOfStates()) {
      var state = States.Stored.decode(view.get(new Keys(name).state()).orElseThrow()).load(view);
      return Optional.of(
          new Entry(
              position,
              name,
              state.revision(),
              state.timestamp(),
              state.payload(),
              "",
              Optional.empty()));
    }
    var id = ids.computeIfAbsent(name, absent -> new Id(new Keys(name), Head.read(view, name)));
    if (reference.number() <= id.head().deletedTo()) {
      return Optional.empty(); // Its keys are not swept yet.
    }
    var stored = view.get(id.keys().event(reference.number())).orElseThrow();
    return Optional.of(Entry.of(position, name, Events.Stored.decode(stored).event()));
  }

  private static int sizeOf(Entry entry) {
    return entry.persistenceId().length() + sizeOf(entry.payload()) + sizeOf(entry.metadata());
  }

  private static int sizeOf(Optional<Payload> payload) {
    return payload.map(present -> present.manifest().length() + present.bytes().size()).orElse(0);
  }
}
