package io.pekkoraft.testkit;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.schema.Keys;
import io.pekkoraft.testkit.Ledger.Ref;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records every event that a {@link LedgerLoad} has stored, and tracks its deletion. An event is
 * <em>deleted</em> when its entity can no longer read it. The event is <em>removed</em> when its
 * keys are gone from the store, so that projections can no longer read it either.
 */
final class LedgerHistory {
  /** The clocks differ by less, unless one has jumped. */
  private static final Duration SKEW = Duration.ofSeconds(1);

  private final Hosts hosts;
  private final Duration eraseWithin;
  private final Map<Ref, Event> events = new LinkedHashMap<>();
  private final Map<Long, Event> byOffset = new HashMap<>();
  private final List<Event> acknowledged = new ArrayList<>();
  private Duration mayEndWaitsUntil = Duration.ZERO;

  static final class Event {
    final Ref ref;
    final long offset;

    /** When the first request to delete it was sent. */
    @Nullable Duration deletionSentAt;

    /** When a deletion was first acknowledged. */
    @Nullable Duration deletedAt;

    boolean isRemoved;

    /** The first offset of the write that has deleted its whole entity; 0 if none has. */
    long entityDeletedAt;

    Event(Ref ref, long offset) {
      this.ref = ref;
      this.offset = offset;
    }

    @Override
    public String toString() {
      return ref.toString();
    }
  }

  LedgerHistory(Hosts hosts) {
    this.hosts = hosts;
    this.eraseWithin = hosts.settings().getDuration("pekko-raft.event-store.erase-within");
  }

  // The committed keys. An event has one in the index by entity type, which ends with its offset.

  /**
   * @param offset the first one of the write
   */
  void put(byte[] key, byte[] value, long offset) {
    if (key[0] == 'h') {
      var head = new RecordInput(value);
      var erasedAt = LongStream.generate(head::number).limit(4).toArray()[3];
      upTo(new Ref(Keys.idOf(key), erasedAt))
          .filter(it -> it.entityDeletedAt == 0)
          .forEach(it -> it.entityDeletedAt = offset);
    }
    if (key[0] == 'E') {
      var entry = new RecordInput(value);
      var event = new Event(new Ref(entry.text(), entry.number()), offsetIn(key));
      if (event.ref.id().startsWith(Ledger.TYPE)) {
        events.put(event.ref, event);
        byOffset.put(event.offset, event);
      }
    }
  }

  /** Returns the event that is thereby removed, if any. */
  Optional<Event> delete(byte[] key) {
    var event = Optional.ofNullable(key[0] == 'E' ? byOffset.get(offsetIn(key)) : null);
    event.ifPresent(it -> it.isRemoved = true);
    return event;
  }

  private static long offsetIn(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  // What the clients do and learn.

  void acknowledged(Ref event) {
    acknowledged.add(get(event));
  }

  void deletionSent(Ref through) {
    upTo(through).filter(it -> it.deletionSentAt == null).forEach(it -> it.deletionSentAt = now());
  }

  void deleted(Ref through) {
    upTo(through).filter(it -> it.deletedAt == null).forEach(it -> it.deletedAt = now());
  }

  /** A nearly full disk, or a clock that has jumped, may end the wait of any deletion. */
  void mayEndWaitsFor(Duration duration) {
    if (now().plus(duration).compareTo(mayEndWaitsUntil) > 0) {
      mayEndWaitsUntil = now().plus(duration);
    }
  }

  // Questions.

  Event get(Ref ref) {
    return Optional.ofNullable(events.get(ref))
        .orElseThrow(() -> new AssertionError("The store has never had " + ref + "."));
  }

  Event at(long offset) {
    return byOffset.get(offset);
  }

  Stream<Event> all() {
    return events.values().stream();
  }

  Stream<Event> upTo(Ref last) {
    return all().filter(it -> it.ref.id().equals(last.id()) && it.ref.number() <= last.number());
  }

  List<Event> acknowledged() {
    return List.copyOf(acknowledged);
  }

  /** How long a deletion waits for a projection. */
  Duration longestWait() {
    return eraseWithin.dividedBy(2);
  }

  /** Whether the store may remove an event now, although a projection still needs it. */
  boolean mayStopWaitingFor(Event event) {
    var shortestWait = longestWait().multipliedBy(15).dividedBy(16); // The sweep needs the rest.
    return now().compareTo(mayEndWaitsUntil) < 0
        || now().minus(event.deletionSentAt).plus(SKEW).compareTo(shortestWait) >= 0;
  }

  Duration now() {
    return hosts.time();
  }
}
