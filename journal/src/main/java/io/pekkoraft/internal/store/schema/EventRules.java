package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.Done;

/**
 * The rules for appending and replaying the events of one persistence id, and the format in which
 * an event is stored.
 *
 * <p>An append writes each event with its entries in the {@linkplain FeedIndex indexes} for
 * queries. It also updates the id's head record ({@link EntityHead}), which holds the highest
 * sequence number. Readers see only the events up to that number. A replay returns the events in
 * pages of limited size.
 */
final class EventRules {
  /**
   * The target size of a page of replayed events. The event with which the page reaches this size
   * is the last event on the page.
   */
  static final int PAGE_BYTES = 64 << 10;

  /**
   * The buffer space that is allocated for an event's key and index entries in addition to its
   * value, so that the buffer rarely has to grow.
   */
  private static final int USUAL_KEY_BYTES = 256;

  private EventRules() {}

  /**
   * The record that is stored under the key of an event.
   *
   * @param offset the position of the event in the order of all writes of the event store
   * @param skipped the number of unused sequence numbers directly before the event
   * @param blob refers to the pieces of a large payload, in which case {@code event} does not
   *     contain the payload's bytes. Empty for a small payload
   */
  record Stored(long offset, EventRecord event, long skipped, Optional<Blob> blob) {
    static Stored of(long offset, EventRecord event, long skipped, Blob payload) {
      return payload.pieces() == 0
          ? new Stored(offset, event, skipped, Optional.empty())
          : new Stored(offset, event.withPayload(payload.inline()), skipped, Optional.of(payload));
    }

    static Stored decode(byte[] value) {
      var in = new RecordInput(value);
      return new Stored(
          in.number(),
          in.event(),
          in.hasMore() ? in.number() : 0,
          in.hasMore() ? Optional.of(Blob.read(in)) : Optional.empty());
    }

    /**
     * Encodes this record. The fields {@code skipped} and {@code blob} are omitted if they are 0
     * and empty, which saves space in nearly every event.
     */
    byte[] encode() {
      var out = new RecordOutput().number(offset).event(event);
      if (skipped != 0 || blob.isPresent()) {
        out.number(skipped);
      }
      blob.ifPresent(present -> Blob.write(out, present));
      return out.toArray();
    }

    /** Returns the highest sequence number that the id had before this event was stored. */
    long predecessor() {
      return event.sequenceNr() - 1 - skipped;
    }

    EventRecord load(ReadHandle handle) {
      return blob.map(present -> event.withPayload(present.load(handle))).orElse(event);
    }

    /**
     * Returns the keys that must be deleted together with this event: its index entries and the
     * pieces of a large payload.
     */
    List<byte[]> dependentKeys(String persistenceId) {
      var keys = indexKeys(persistenceId);
      blob.ifPresent(present -> keys.addAll(present.pieceKeys()));
      return keys;
    }

    private Mutations puts(String persistenceId, Keys keys, byte[] value) {
      var puts =
          Mutations.builder(value.length + USUAL_KEY_BYTES)
              .put(keys.event(event.sequenceNr()), value);
      var entry = FeedIndex.entry(persistenceId, event.sequenceNr());
      indexKeys(persistenceId).forEach(key -> puts.put(key, entry));
      return puts.build();
    }

    List<byte[]> indexKeys(String persistenceId) {
      var keys = new ArrayList<byte[]>();
      keys.add(Keys.indexEntry(FeedIndex.EVENTS_BY_TYPE, FeedIndex.typeOf(persistenceId), offset));
      for (var tag : event.sortedTags()) {
        keys.add(
            Keys.indexEntry(FeedIndex.EVENTS_BY_TAG, FeedIndex.name(persistenceId, tag), offset));
      }
      return keys;
    }
  }

  /**
   * Returns the event with this sequence number, or empty if the event is deleted or is not stored.
   */
  static Optional<Stored> find(Keys keys, long sequenceNr, EntityHead head, ReadHandle handle) {
    return head.deletedTo() < sequenceNr && sequenceNr <= head.highest()
        ? handle.get(keys.event(sequenceNr)).map(Stored::decode)
        : Optional.empty();
  }

  /**
   * Returns true if the request's first event has a higher sequence number than the highest number
   * in the id's head record. Otherwise the request is either a retry or a conflicting write, and
   * {@link #requireRepetition} must read the stored events to tell which.
   */
  static boolean follows(Append request, EntityHead head) {
    return request.events().get(0).sequenceNr() > head.highest();
  }

  /**
   * Adds the request's events to {@code change}, and encodes them immediately. The caller must have
   * checked that the request {@link #follows} the head record.
   */
  static Done append(Append request, EntityHead head, MutationBuilder change) {
    return append(request, head, change, (index, encode) -> StagedKeys.Part.of(encode.get()));
  }

  /**
   * Prepares an append that may be too large for one batch (one Raft command). Returns a function
   * that adds the events to a {@link MutationBuilder}. The writer (the actor that proposes the
   * writes of the id's Raft group) calls that function later.
   *
   * <p>The size of the events is measured and checked now, on the calling thread. The writer can
   * therefore defer encoding each event until it proposes the batch that contains the event.
   */
  static RequestDecision<Done> appendLarge(Append request, EntityHead head) {
    var id = request.persistenceId();
    var keys = new Keys(id);
    var sizes = request.events().stream().mapToInt(event -> maxBytes(id, keys, event)).toArray();
    SizeLimit.EVENTS.require(IntStream.of(sizes).asLongStream().sum());
    return change ->
        append(request, head, change, (index, encode) -> new StagedKeys.Part(sizes[index], encode));
  }

  /**
   * Returns an upper bound for the size of the mutations that store an event's record and its index
   * entries. Numbers that are not known yet are measured as -1, which has the longest encoding.
   *
   * <p>A small payload is part of the record, so its bytes are counted. The bytes of a large
   * payload are not counted, because they are stored in pieces under separate keys (see {@link
   * Blob}), which may be written in other batches. For each piece, the bound includes only the size
   * of the mutation that deletes it, because a single batch must be able to delete the event
   * together with its pieces.
   */
  private static int maxBytes(String id, Keys keys, EventRecord event) {
    var pieces = Blob.piecesOf(event.payload());
    var longest =
        Stored.of(
            -1,
            event.withTimestamp(-1),
            -1,
            new Blob(Blob.withoutBytes(event.payload()), -1, -1, pieces));
    return longest.puts(id, keys, longest.encode()).size() + pieces * Blob.DELETION_BYTES_PER_PIECE;
  }

  private static Done append(
      Append request,
      EntityHead head,
      MutationBuilder change,
      BiFunction<Integer, Supplier<Mutations>, StagedKeys.Part> toPart) {
    var id = request.persistenceId();
    // Check the highest sequence number that the caller expects. An append may leave sequence
    // numbers unused, so a jump in the numbers is no error by itself. Only this check can therefore
    // reveal that the store has lost events that it had acknowledged to the caller.
    if (request.expectedSequenceNr() != Append.ANY) {
      head.requireHighest(id, request.expectedSequenceNr());
    }
    var keys = new Keys(id);
    var newHead = head;
    var staging = change.staging(keys);
    for (var index = 0; index < request.events().size(); index++) {
      var event = request.events().get(index);
      var payload = change.putBlob(keys, event.payload());
      var stored =
          Stored.of(
              request.offsetOf(index, change.nextOffset()),
              event.withTimestamp(change.timestampFor(event.timestamp())),
              event.sequenceNr() - 1 - newHead.highest(),
              payload);
      staging.add(toPart.apply(index, () -> stored.puts(id, keys, stored.encode())));
      if (newHead.firstOffset() == 0) {
        change.put(
            Keys.indexEntry(FeedIndex.IDS, FeedIndex.name(id, ""), stored.offset()),
            FeedIndex.entry(id, event.sequenceNr()));
      }
      newHead = newHead.appended(event.sequenceNr(), stored.offset());
    }
    SizeLimit.EVENTS.require(staging.bytes());
    change.putHead(keys, newHead);
    return Done.done();
  }

  /**
   * Accepts an append that does not {@linkplain #follows follow} the head record if all its events
   * are already stored, and throws a {@link SequenceConflict} otherwise. The events are already
   * stored if, for example, a client retries an append whose reply was lost.
   *
   * <p>The events are compared in full, including the identity of the actor that wrote them, so
   * that the events of another actor are not mistaken for a retry. Timestamps are ignored, because
   * the store may have assigned them.
   */
  static Done requireRepetition(Append request, EntityHead head, ReadHandle handle) {
    var keys = new Keys(request.persistenceId());
    Predicate<EventRecord> isStored =
        event ->
            event.sequenceNr() <= head.highest()
                && handle
                    .get(keys.event(event.sequenceNr()))
                    .map(
                        value -> Stored.decode(value).load(handle).withTimestamp(event.timestamp()))
                    .filter(event::equals)
                    .isPresent();
    if (!request.events().stream().allMatch(isStored)) {
      throw new SequenceConflict(
          "Event "
              + request.events().get(0).sequenceNr()
              + " of "
              + request.persistenceId()
              + " was not stored, because the id is already at sequence number "
              + head.highest()
              + ". Another writer uses the same persistence id, or the entity was deleted.");
    }
    return Done.done();
  }

  static EventPage replay(Replay request, EntityHead head, ReadHandle handle) {
    return replayUntil(stored -> false, request, head, handle);
  }

  /**
   * Works like {@link #replay}, but the page stops before the first event whose payload is large
   * enough to be stored in pieces.
   */
  static EventPage replaySmall(Replay request, EntityHead head, ReadHandle handle) {
    return replayUntil(stored -> stored.blob().isPresent(), request, head, handle);
  }

  private static EventPage replayUntil(
      Predicate<Stored> endsPage, Replay request, EntityHead head, ReadHandle handle) {
    var page = new Page(request.max(), endsPage, handle);
    if (request.max() > 0) {
      new EventScan(request.persistenceId(), head, handle)
          .run(request.fromSequenceNr(), request.toSequenceNr(), page::offer);
    }
    return new EventPage(
        page.events, page.offsets, page.hasMore, head.highest(), head.deletedTo(), head.erasedAt());
  }

  private static final class Page {
    private final List<EventRecord> events = new ArrayList<>();
    private final List<Long> offsets = new ArrayList<>();
    private final long max;
    private final Predicate<Stored> endsPage;
    private final ReadHandle handle;
    private int bytes;
    private boolean hasMore;

    Page(long max, Predicate<Stored> endsPage, ReadHandle handle) {
      this.endsPage = endsPage;
      this.handle = handle;
      this.max = max;
    }

    /**
     * Adds an event to the page, unless the page is full or {@link #endsPage} is true for the
     * event. Returns true if the scan should continue. The scan continues for one more event after
     * the page has become full. That event is not added, and only shows that more events follow.
     */
    boolean offer(Stored stored, int size) {
      hasMore |= events.size() >= max || bytes >= PAGE_BYTES || endsPage.test(stored);
      if (!hasMore) {
        var event = stored.load(handle);
        events.add(event);
        offsets.add(stored.offset());
        bytes += Math.max(size, event.payload().bytes().size());
      }
      return !hasMore;
    }
  }
}
