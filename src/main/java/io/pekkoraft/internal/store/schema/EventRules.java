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

/** Appends and replays the events of one persistence id. */
final class EventRules {
  /** A page ends with the event that reaches this size. */
  static final int PAGE_BYTES = 64 << 10;

  /** Room for the key and the index entries of an event, so that its buffer rarely grows. */
  private static final int USUAL_KEY_BYTES = 256;

  private EventRules() {}

  /**
   * The value of an event's key.
   *
   * @param blob has the bytes of a large payload, which {@code event} then lacks
   * @param skipped how many unused sequence numbers directly precede the event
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
     * The last two fields are left out while they have their usual values, which saves their bytes
     * in nearly every event.
     */
    byte[] encode() {
      var out = new RecordOutput().number(offset).event(event);
      if (skipped != 0 || blob.isPresent()) {
        out.number(skipped);
      }
      blob.ifPresent(present -> Blob.write(out, present));
      return out.toArray();
    }

    /** The highest sequence number of the id before this event was stored. */
    long predecessor() {
      return event.sequenceNr() - 1 - skipped;
    }

    EventRecord load(ReadHandle handle) {
      return blob.map(present -> event.withPayload(present.load(handle))).orElse(event);
    }

    /** The index keys and the pieces. */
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

  /** Empty if the event is deleted, or was never stored. */
  static Optional<Stored> find(Keys keys, long sequenceNr, EntityHead head, ReadHandle handle) {
    return head.deletedTo() < sequenceNr && sequenceNr <= head.highest()
        ? handle.get(keys.event(sequenceNr)).map(Stored::decode)
        : Optional.empty();
  }

  /** False for a repetition and for a conflict. Only the stored events tell these apart. */
  static boolean follows(Append request, EntityHead head) {
    return request.events().get(0).sequenceNr() > head.highest();
  }

  /** For a request that {@link #follows} the head. */
  static Done append(Append request, EntityHead head, MutationBuilder change) {
    return append(request, head, change, (index, encode) -> StagedKeys.Part.of(encode.get()));
  }

  /** Checks and measures the events now, so that the writer can encode them batch by batch. */
  static RequestDecision<Done> appendLarge(Append request, EntityHead head) {
    var id = request.persistenceId();
    var keys = new Keys(id);
    var sizes = request.events().stream().mapToInt(event -> maxBytes(id, keys, event)).toArray();
    SizeLimit.EVENTS.require(IntStream.of(sizes).asLongStream().sum());
    return change ->
        append(request, head, change, (index, encode) -> new StagedKeys.Part(sizes[index], encode));
  }

  /**
   * Counts the keys of the pieces, since one batch must be able to delete the event. The numbers
   * that are not known yet count as -1, which is the longest.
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
    // Numbers may be skipped, so only this check shows that the store has lost events which the
    // caller has seen stored.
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
   * Accepts a request that does not follow the head only if it repeats a successful one. A client
   * repeats an append whose reply was lost. The events are compared in full, with their writer, so
   * that those of another actor do not pass. Timestamps are left out, because the store may have
   * set them.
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

  /** Ends the page before an event whose payload has pieces. */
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

    /** A full page still gets the next event, which tells it that it has more. */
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
