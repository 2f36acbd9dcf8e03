package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.eventstore.EventPage;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.apache.pekko.Done;

/** Appends and replays the events of one persistence id. */
final class Events {
  /** A page ends with the event that reaches this size. */
  static final int PAGE_BYTES = 64 << 10;

  /** So few events are looked up one by one, because a scan can't use the store's Bloom filters. */
  private static final int MAX_LOOKUPS = 2;

  private Events() {}

  /** The value of an event's key. */
  record Stored(long offset, EventRecord event) {
    static Stored decode(byte[] value) {
      var in = new RecordInput(value);
      return new Stored(in.number(), in.event());
    }

    byte[] encode() {
      return new RecordOutput().number(offset).event(event).toArray();
    }

    List<byte[]> indexKeys(String persistenceId) {
      var keys = new ArrayList<byte[]>();
      keys.add(Keys.indexEntry(Index.EVENTS_BY_TYPE, Index.typeOf(persistenceId), offset));
      for (var tag : new TreeSet<>(event.tags())) {
        keys.add(Keys.indexEntry(Index.EVENTS_BY_TAG, Index.name(persistenceId, tag), offset));
      }
      return keys;
    }
  }

  static boolean follows(Append request, Head head) {
    return request.events().get(0).sequenceNr() > head.highest();
  }

  /** For a request that {@link #follows} the head. */
  static Done append(Append request, Head head, MutationBuilder change) {
    var id = request.persistenceId();
    if (request.expectedSequenceNr() != Append.ANY) {
      head.requireHighest(id, request.expectedSequenceNr());
    }
    var keys = new Keys(id);
    var newHead = head;
    for (var event : request.events()) {
      var stored =
          new Stored(
              change.nextOffset(), event.withTimestamp(change.timestampFor(event.timestamp())));
      var entry = Index.entry(id, event.sequenceNr());
      change.put(keys.event(event.sequenceNr()), stored.encode());
      stored.indexKeys(id).forEach(key -> change.put(key, entry));
      if (newHead.firstOffset() == 0) {
        change.put(Keys.indexEntry(Index.IDS, Index.name(id, ""), stored.offset()), entry);
      }
      newHead = newHead.appended(event.sequenceNr(), stored.offset());
    }
    change.putHead(keys, newHead);
    return Done.done();
  }

  /** Accepts a request that does not follow the head only if it repeats a successful one. */
  static Done requireRepetition(Append request, Head head, StoreView view) {
    var keys = new Keys(request.persistenceId());
    Predicate<EventRecord> isStored =
        event ->
            view.get(keys.event(event.sequenceNr()))
                .map(value -> Stored.decode(value).event().withTimestamp(event.timestamp()))
                .filter(event::equals)
                .isPresent();
    if (!request.repeatable() || !request.events().stream().allMatch(isStored)) {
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

  static EventPage replay(Replay request, Head head, StoreView view) {
    var from = Math.max(request.fromSequenceNr(), head.deletedTo() + 1);
    var to = Math.min(request.toSequenceNr(), head.highest());
    var page = new Page(request.max());
    if (from <= to && request.max() > 0) {
      var keys = new Keys(request.persistenceId());
      if (to - from < MAX_LOOKUPS) {
        LongStream.rangeClosed(from, to)
            .forEach(number -> view.get(keys.event(number)).ifPresent(page::offer));
      } else {
        view.scan(keys.event(from), Keys.after(keys.event(to)), (key, value) -> page.offer(value));
      }
    }
    return new EventPage(
        page.events, page.hasMore, head.highest(), head.deletedTo(), head.erasedAt());
  }

  private static final class Page {
    private final List<EventRecord> events = new ArrayList<>();
    private final long max;
    private int bytes;
    private boolean hasMore;

    Page(long max) {
      this.max = max;
    }

    boolean offer(byte[] value) {
      hasMore = events.size() >= max || bytes >= PAGE_BYTES;
      if (!hasMore) {
        events.add(Stored.decode(value).event());
        bytes += value.length;
      }
      return !hasMore;
    }
  }
}
