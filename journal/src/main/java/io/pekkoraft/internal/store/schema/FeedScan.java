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
 * Reads one page of a feed from an event group (a Raft group that stores a share of the event
 * store's entities), to answer a {@link Fetch}. A <em>feed</em> is the sequence of entries that one
 * query reads, such as all events with one tag. The entries are sorted by <em>offset</em>, which is
 * their position in the order of all writes.
 *
 * <p>The group keeps its data in RocksDB, a key-value store. Each event or durable state is stored
 * as a <em>record</em>. <em>Index entries</em> are further keys, which list the records by offset
 * under a <em>name</em>, such as a tag or an entity type. For most feeds, the scan first collects a
 * range of index entries, and then loads the records that they refer to.
 *
 * <p>A page must contain every entry up to its {@code readTo} offset, because the reader continues
 * after that offset. A limit on the size or cost of a page therefore shortens the page by lowering
 * {@code readTo}, and never just drops an entry. For example, if the entry at offset 90 does not
 * fit, {@code readTo} becomes 89.
 *
 * <p>The index may also list <em>hidden</em> events, which this reader must not see (see {@link
 * #isHidden}). For example, the keys of a deleted event may remain until a background
 * <em>sweep</em> drops them. The <em>head record</em> of a persistence id ({@link EntityHead})
 * tells which of its events are completely written and which are deleted. A persistence id with
 * hidden events normally also has a <em>mark</em>, which is a key that flags an unfinished write or
 * deleted events that have not been swept (see {@link Keys}).
 */
final class FeedScan {
  /**
   * The maximum number of index entries that are collected for one page. If the feed covers only a
   * range of Pekko's slices, the index entries of the other slices count as well, because they are
   * filtered out afterward.
   */
  static final int MAX_INDEX_ENTRIES = 512;

  /**
   * The maximum number of index entries of hidden events that one page skips for each name, such as
   * a tag or an entity type.
   */
  static final int MAX_HIDDEN_ENTRIES = 16_384;

  /**
   * The cost of reading a head record, measured in index entries. A hidden event counts this many
   * times toward {@link #MAX_HIDDEN_ENTRIES} if the head record of its persistence id has not been
   * read yet.
   */
  private static final int ENTRIES_PER_HEAD = 16;

  /**
   * The maximum number of steps of each {@link IndexScan}. A step tries to read one range of
   * offsets, and gives up if it meets too many of RocksDB's tombstones (the remains of deleted
   * keys) in a row. If tombstones use up all steps, the page is returned even if it is empty.
   */
  private static final int MAX_STEPS = 192;

  /**
   * The maximum number of records that are looked up in one call. Each record contains at most 32
   * KiB of payload, because larger payloads are stored separately.
   */
  private static final int MAX_LOOKUPS = 64;

  /**
   * The maximum number of tombstones of former marks that {@link #mayHave} skips. RocksDB has to
   * step over each tombstone until a compaction drops it. If there are more tombstones, the method
   * assumes that a mark exists.
   */
  private static final int MAX_DELETED_MARKS = 256;

  private record Reference(long offset, String persistenceId, long number) {}

  private final Fetch request;
  private final ReadHandle handle;
  private final long end;
  private final Map<String, EntityHead> heads = new LinkedHashMap<>();
  private final Map<String, List<EntityRemoval>> removals = new LinkedHashMap<>();

  /**
   * The collected index entries, sorted by offset. The sorting merges the entries of several index
   * names.
   */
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
    // Check for a gap (deleted events that were swept before a projection read them) with the same
    // read handle that provided the entries, so that no sweep can take effect between the two
    // reads.
    var needed = new NeededEvents(request.feed(), request.after(), 0, request.removedTo());
    var hasGap = request.isForProjection() && DeletionMarks.hasGap(needed, handle);
    return new FeedPage(entries, readTo, end, nextBytes, hasGap);
  }

  /**
   * Adds an entry to the page and returns true, or ends the page before the entry and returns false
   * if the entry does not fit. The first entry may exceed the requested page size, up to {@link
   * FeedPage#MAX_BYTES}, so that a reader with small pages still makes progress.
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
      readTo = Long.MAX_VALUE; // The id has reached the end of the requested sequence numbers.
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

  /**
   * Collects the index entries of all events in a namespace (the data of one tenant) by merging the
   * index entries of all its entity types. A separate index of all events would cost an additional
   * key for each event.
   */
  private void collectAllTypes(Namespace namespace) {
    var types =
        IndexNames.of(handle, FeedIndex.EVENTS_BY_TYPE).stream().filter(namespace::contains);
    collect(FeedIndex.EVENTS_BY_TYPE, types.toArray(String[]::new));
  }

  /**
   * Collects the index entries of the given names into {@link #references}. The scans of the names
   * advance in turn, one step at a time, so that no scan spends much time skipping tombstones that
   * lie beyond the end of the page.
   */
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

  /**
   * Returns true if the group may have a mark with the given key prefix. An event whose record is
   * stored can be hidden only if its persistence id has a mark. If there are no marks, the index
   * entries can therefore be collected without checking head records.
   */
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

  /**
   * Adds the index entries of one name to {@link #references}. If there are too many references,
   * only those with the lowest offsets are kept, and the page is shortened accordingly.
   */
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
   * Returns true if the reader must not see an event. There are three cases:
   *
   * <ul>
   *   <li>The event belongs to a large write that is only partly stored (see {@link StagedKeys}).
   *   <li>The event is deleted, and the reader does not read as a projection. A projection normally
   *       still receives deleted events until they are swept, so that it does not miss them if it
   *       lags behind.
   *   <li>The event's whole entity was deleted by a <em>removal</em>, such as the command {@code
   *       delete-entity}, and the reader is a projection that started later to read this tag or
   *       entity type from scratch. Some of the entity's events may already have been swept, and
   *       the projection must not build its state from the remaining events alone (see {@link
   *       EntityRemoval}).
   * </ul>
   */
  private boolean isHidden(Reference reference) {
    return reference.number() > headOf(reference).highest()
        || !request.isForProjection() && isDeleted(reference)
        || isOfIgnoredEntity(reference);
  }

  private boolean isOfIgnoredEntity(Reference reference) {
    if (reference.offset() > request.removedTo()) {
      // removedTo is the store's last offset at the time when the projection (or its rebuild) first
      // started to read this tag or entity type, or 0 if the reader ignores no entity. The reader
      // ignores only the entities whose removal is at or below this offset. A removal has a higher
      // offset than its entity's events, so an event above removedTo cannot belong to such an
      // entity.
      return false;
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
   * Estimates how many more records are needed to fill the page, assuming that they are as large as
   * the previous records on average. Looking up records beyond the end of the page would be wasted
   * work.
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
    // A missing record means that data was lost, which is an error unless the event is hidden or
    // deleted. Deleting the damaged event does not get rid of its index entries: the sweep derives
    // their keys from the record, so it leaves them behind if the record is missing.
    if (value.isEmpty() && !isHidden(reference) && !isDeleted(reference)) {
      throw MissingData.event(name, reference.number());
    }
    return value.map(event -> entryOf(name, EventRules.Stored.decode(event)));
  }

  private Entry entryOf(String id, EventRules.Stored stored) {
    return Entry.of(stored.offset(), id, stored.load(handle));
  }
}
