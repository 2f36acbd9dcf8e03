package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.FeedRequests.NeededEvents;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads one page of a feed: first a stretch of its index, then the records that it refers to.
 *
 * <p>A page must have each entry up to its {@code readTo}, because the reader continues after that
 * offset. So every limit below ends the page by lowering {@code readTo}; none drops an entry.
 */
final class FeedScan {
  /** Also counts the index entries of other slices. */
  static final int MAX_INDEX_ENTRIES = 512;

  /** How many entries of hidden events a page passes in one index. */
  static final int MAX_HIDDEN_ENTRIES = 16_384;

  /** Reading the head of a further id counts as passing this many entries. */
  private static final int ENTRIES_PER_HEAD = 16;

  /** Of each {@link IndexScan}. A page among deleted keys ends then, even if it is empty. */
  private static final int MAX_STEPS = 192;

  /** How many records are looked up together. Each has at most 32 KiB of its payload. */
  private static final int MAX_LOOKUPS = 64;

  /** More deleted marks than this are not passed, and count as a mark. */
  private static final int MAX_DELETED_MARKS = 256;

  private record Reference(long offset, String persistenceId, long number) {}

  private final Fetch request;
  private final ReadHandle handle;
  private final long end;
  private final Map<String, EntityHead> heads = new LinkedHashMap<>();
  private final Map<String, List<EntityRemoval>> removals = new LinkedHashMap<>();

  /** By offset, which merges the indexes of several names. */
  private final TreeMap<Long, Reference> references = new TreeMap<>();

  private final List<Entry> entries = new ArrayList<>();
  private boolean mayHideEvents;
  private long readTo;
  private long bytes;
  private int nextBytes;

  private FeedScan(Fetch request, ReadHandle handle) {
    this.request = request;
    this.handle = handle;
    this.end = WriterHandover.lastOffset(handle);
    this.readTo = request.to();
  }

  static FeedPage read(Fetch request, ReadHandle handle) {
    return new FeedScan(request, handle).read();
  }

  private FeedPage read() {
    var seen = request.seen();
    if (!Offsets.isImported(seen) && (seen > end || OffsetGaps.contain(handle, seen))) {
      throw new SequenceConflict("offset " + seen + " belongs to another history");
    }
    var name = request.feed().name();
    switch (request.feed().kind()) {
      case EVENTS_BY_TYPE -> collect(FeedIndex.EVENTS_BY_TYPE, name);
      case EVENTS_BY_TAG -> collect(FeedIndex.EVENTS_BY_TAG, name);
      case STATES_BY_TYPE -> collect(FeedIndex.STATES_BY_TYPE, name);
      case STATES_BY_TAG -> collect(FeedIndex.STATES_BY_TAG, name);
      case IDS -> collect(FeedIndex.IDS, name);
      case ALL_EVENTS -> collectAllTypes(Namespace.of(name));
      case EVENTS_BY_ID -> replay(name);
    }
    load(
        references.values().stream()
            .filter(reference -> request.feed().contains(Slices.sliceOf(reference.persistenceId())))
            .toList());
    // In the same read handle as the entries, so no sweep can pass between the two.
    var needed = new NeededEvents(request.feed(), request.after(), 0, request.removedTo());
    var hasGap = request.isForProjection() && DeletionMarks.hasGap(needed, handle);
    return new FeedPage(entries, readTo, end, nextBytes, hasGap);
  }

  /**
   * Adds an entry, or ends the page before it. The first entry may exceed a small page, so that the
   * reader advances.
   */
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
    var head = EntityHead.require(handle, id);
    if (head.highest() >= request.numbers().to()) {
      readTo = Long.MAX_VALUE; // No later event is in the range.
    }
    new EventScan(id, head, handle)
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
    var types =
        IndexNames.of(handle, FeedIndex.EVENTS_BY_TYPE).stream().filter(namespace::contains);
    collect(FeedIndex.EVENTS_BY_TYPE, types.toArray(String[]::new));
  }

  /** The names take turns, so that none passes deleted keys beyond the end of the page. */
  private void collect(FeedIndex index, String... names) {
    mayHideEvents =
        (index == FeedIndex.EVENTS_BY_TYPE || index == FeedIndex.EVENTS_BY_TAG)
            && (mayHave(Keys.STAGING_MARKS)
                || request.after() < request.removedTo() && mayHave(Keys.REMOVALS)
                || !request.isForProjection()
                    && (mayHave(Keys.SWEEP_MARKS) || mayHave(Keys.HOLD_MARKS)));
    var open = new ArrayList<Collector>();
    for (var name : names) {
      open.add(new Collector(index, name));
    }
    for (var step = 0; step < MAX_STEPS && !open.isEmpty(); step++) {
      open.removeIf(collector -> collector.scan.step(Math.min(readTo, end), collector::visit));
    }
    open.forEach(collector -> endAt(collector.scan.position()));
  }

  /** Only an id with a mark has hidden events, so a page without marks needs no heads. */
  private boolean mayHave(byte[] marks) {
    var found = new ArrayList<byte[]>();
    return !handle.tryScan(
            marks, Keys.endOf(marks), MAX_DELETED_MARKS, (key, value) -> !found.add(key))
        || !found.isEmpty();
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

    int hiddenEntries;

    Collector(FeedIndex index, String name) {
      this.scan = new IndexScan(handle, index, name, request.after());
    }

    boolean visit(byte[] key, byte[] value) {
      var offset = Keys.numberOf(key);
      var in = new RecordInput(value);
      var reference = new Reference(offset, in.text(), in.number());
      var cost = heads.containsKey(reference.persistenceId()) ? 1 : ENTRIES_PER_HEAD;
      if (mayHideEvents && isHidden(reference)) {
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

  /**
   * Whether an event belongs to an unfinished write, or is deleted and held back only for other
   * readers.
   */
  private boolean isHidden(Reference reference) {
    return reference.number() > headOf(reference).highest()
        || !request.isForProjection() && isDeleted(reference)
        || isOfIgnoredEntity(reference);
  }

  private boolean isOfIgnoredEntity(Reference reference) {
    if (reference.offset() > request.removedTo()) {
      return false; // A removal follows the events of its entity.
    }
    var ofId =
        removals.computeIfAbsent(
            reference.persistenceId(),
            id -> EntityRemoval.read(new Keys(id), headOf(reference), handle));
    return EntityRemoval.following(reference.number(), ofId)
        .filter(removal -> removal.at() <= request.removedTo())
        .isPresent();
  }

  private boolean isDeleted(Reference reference) {
    return reference.number() <= headOf(reference).deletedTo();
  }

  private EntityHead headOf(Reference reference) {
    return heads.computeIfAbsent(reference.persistenceId(), id -> EntityHead.require(handle, id));
  }

  private void load(List<Reference> wanted) {
    for (var from = 0; from < wanted.size(); ) {
      var some = wanted.subList(from, Math.min(wanted.size(), from + likelyToFit()));
      var values = lookUp(some);
      for (var i = 0; i < some.size(); i++) {
        if (!decode(some.get(i), values.get(i)).map(this::offer).orElse(true)) {
          return;
        }
      }
      from += some.size();
    }
  }

  /**
   * How many further records the page needs if they are like the earlier ones. A lookup beyond the
   * end of the page would be wasted.
   */
  private int likelyToFit() {
    var room = Math.max(0, request.maxBytes() - bytes);
    return entries.isEmpty() ? 1 : (int) Math.min(MAX_LOOKUPS, 1 + room * entries.size() / bytes);
  }

  private List<Optional<byte[]>> lookUp(List<Reference> some) {
    return request.feed().kind() == Feed.Kind.IDS
        ? Collections.nCopies(some.size(), Optional.empty())
        : handle.multiGet(some.stream().map(this::keyOf).toList());
  }

  private byte[] keyOf(Reference reference) {
    var keys = new Keys(reference.persistenceId());
    return request.feed().isOfStates() ? keys.state() : keys.event(reference.number());
  }

  private Optional<Entry> decode(Reference reference, Optional<byte[]> value) {
    var name = reference.persistenceId();
    if (request.feed().kind() == Feed.Kind.IDS) {
      return Optional.of(
          new Entry(reference.offset(), name, 0, 0, Optional.empty(), "", Optional.empty()));
    }
    if (request.feed().isOfStates()) {
      var state = value.orElseThrow(() -> MissingData.state(name, reference.number()));
      return Optional.of(
          Entry.of(reference.offset(), name, DurableStateRules.Stored.decode(state).load(handle)));
    }
    // The deletion of an event that was already missing leaves its index entries.
    if (value.isEmpty() && !isHidden(reference) && !isDeleted(reference)) {
      throw MissingData.event(name, reference.number());
    }
    return value.map(event -> entryOf(name, EventRules.Stored.decode(event)));
  }

  private Entry entryOf(String id, EventRules.Stored stored) {
    return Entry.of(stored.offset(), id, stored.load(handle));
  }
}
