package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.FeedPage.Entry;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Reads one page of a feed: first a stretch of its index, then the records that it refers to. */
final class FeedScan {
  /** Also counts the index entries of other slices. */
  static final int MAX_INDEX_ENTRIES = 512;

  /** How many entries of hidden events a page passes in one index. */
  static final int MAX_HIDDEN_ENTRIES = 16_384;

  /** Reading the head of a further id counts as passing this many entries. */
  private static final int ENTRIES_PER_HEAD = 16;

  /** Of each {@link IndexScan}. A page among deleted keys ends then, even if it is empty. */
  private static final int MAX_STEPS = 192;

  private record Reference(long offset, String persistenceId, long number) {}

  private record Id(Keys keys, Head head) {}

  private final Fetch request;
  private final StoreView view;
  private final long end;
  private final Map<String, Id> ids = new LinkedHashMap<>();
  private final TreeMap<Long, Reference> references = new TreeMap<>();
  private final List<Entry> entries = new ArrayList<>();
  private long readTo;
  private long bytes;
  private int nextBytes;

  private FeedScan(Fetch request, StoreView view) {
    this.request = request;
    this.view = view;
    this.end = WriterHandover.lastOffset(view);
    this.readTo = request.to();
  }

  static FeedPage read(Fetch request, StoreView view) {
    return new FeedScan(request, view).read();
  }

  private FeedPage read() {
    var seen = request.seen();
    if (!Offsets.isImported(seen) && (seen > end || OffsetGaps.contain(view, seen))) {
      throw new SequenceConflict("offset " + seen + " belongs to another history");
    }
    var name = request.feed().name();
    switch (request.feed().kind()) {
      case EVENTS_BY_TYPE -> collect(Index.EVENTS_BY_TYPE, name);
      case EVENTS_BY_TAG -> collect(Index.EVENTS_BY_TAG, name);
      case STATES_BY_TYPE -> collect(Index.STATES_BY_TYPE, name);
      case STATES_BY_TAG -> collect(Index.STATES_BY_TAG, name);
      case IDS -> collect(Index.IDS, name);
      case ALL_EVENTS -> collectAllTypes(Namespace.of(name));
      case EVENTS_BY_ID -> replay(name);
    }
    for (var reference : references.values()) {
      if (!load(reference).map(this::offer).orElse(true)) {
        break;
      }
    }
    return new FeedPage(entries, readTo, end, nextBytes);
  }

  /** Adds an entry, or ends the page before it. */
  private boolean offer(Entry entry) {
    bytes += entry.bytes();
    if (bytes > Math.max(request.maxBytes(), entries.isEmpty() ? FeedPage.MAX_BYTES : 0)) {
      readTo = entry.offset() - 1;
      nextBytes = entry.bytes();
      return false;
    }
    return entries.add(entry);
  }

  private void replay(String id) {
    var head = Head.require(view, id);
    if (head.highest() >= request.numbers().to()) {
      readTo = Long.MAX_VALUE; // No later event is in the range.
    }
    new EventScan(id, head, view)
        .run(
            request.numbers().from(),
            request.numbers().to(),
            (event, size) -> {
              if (event.offset() > request.to()) {
                readTo = request.to();
                return false;
              }
              return offer(entryOf(id, event));
            });
  }

  /** Merges the indexes of the entity types, so that a write needs no further key. */
  private void collectAllTypes(Namespace namespace) {
    var types = IndexNames.of(view, Index.EVENTS_BY_TYPE).stream().filter(namespace::contains);
    collect(Index.EVENTS_BY_TYPE, types.toArray(String[]::new));
  }

  /** The names take turns, so that none passes deleted keys beyond the end of the page. */
  private void collect(Index index, String... names) {
    var open = new ArrayList<Collector>();
    for (var name : names) {
      open.add(new Collector(index, name));
    }
    for (var step = 0; step < MAX_STEPS && !open.isEmpty(); step++) {
      open.removeIf(collector -> collector.scan.step(Math.min(readTo, end), collector::visit));
    }
    open.forEach(collector -> endAt(collector.scan.position()));
  }

  private void endAt(long offset) {
    readTo = Math.min(readTo, offset);
    references.tailMap(readTo, false).clear();
  }

  /** Adds the index entries of one name to the references, of which only the lowest are kept. */
  private final class Collector {
    final int limit =
        Math.min(MAX_INDEX_ENTRIES, 1 + request.maxBytes() / FeedPage.ENTRY_OVERHEAD_BYTES);
    final IndexScan scan;
    final boolean hasEvents;
    int hiddenEntries;

    Collector(Index index, String name) {
      this.scan = new IndexScan(view, index, name, request.after());
      this.hasEvents = index == Index.EVENTS_BY_TYPE || index == Index.EVENTS_BY_TAG;
    }

    boolean visit(byte[] key, byte[] value) {
      var offset = Keys.numberOf(key);
      var in = new RecordInput(value);
      var reference = new Reference(offset, in.text(), in.number());
      var cost = ids.containsKey(reference.persistenceId()) ? 1 : ENTRIES_PER_HEAD;
      if (hasEvents && isHidden(reference)) {
        hiddenEntries += cost;
        if (hiddenEntries >= MAX_HIDDEN_ENTRIES) {
          endAt(offset);
        }
      } else {
        references.put(offset, reference);
        if (references.size() > limit) {
          readTo = Math.min(readTo, references.pollLastEntry().getKey() - 1);
        }
      }
      return offset < readTo;
    }
  }

  /** Whether an event is deleted but not swept yet, or belongs to an unfinished write. */
  private boolean isHidden(Reference reference) {
    var id =
        ids.computeIfAbsent(
            reference.persistenceId(), name -> new Id(new Keys(name), Head.require(view, name)));
    return reference.number() <= id.head().deletedTo() || reference.number() > id.head().highest();
  }

  private Optional<Entry> load(Reference reference) {
    var name = reference.persistenceId();
    if (!request.feed().contains(Slices.sliceOf(name))) {
      return Optional.empty();
    }
    if (request.feed().kind() == Feed.Kind.IDS) {
      return Optional.of(
          new Entry(reference.offset(), name, 0, 0, Optional.empty(), "", Optional.empty()));
    }
    if (request.feed().isOfStates()) {
      var state =
          view.get(new Keys(name).state())
              .orElseThrow(() -> MissingData.state(name, reference.number()));
      return Optional.of(
          Entry.of(reference.offset(), name, States.Stored.decode(state).load(view)));
    }
    var event =
        view.get(ids.get(name).keys().event(reference.number()))
            .orElseThrow(() -> MissingData.event(name, reference.number()));
    return Optional.of(entryOf(name, Events.Stored.decode(event)));
  }

  private Entry entryOf(String id, Events.Stored stored) {
    return Entry.of(stored.offset(), id, stored.load(view));
  }
}
