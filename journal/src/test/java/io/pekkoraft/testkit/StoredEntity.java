package io.pekkoraft.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The events, snapshots and durable state that a replica stores for one persistence id. The
 * payloads that {@link RepairLoad} writes are unique strings, so comparing the instances from
 * before and after a batch shows exactly what the batch changed.
 */
record StoredEntity(
    EventPage history, List<SnapshotRecord> snapshots, Optional<StateRecord> state) {
  /** The kinds of data that an entity has. */
  enum Kind {
    EVENT,
    SNAPSHOT,
    STATE
  }

  /**
   * One event, snapshot or durable state.
   *
   * @param number the sequence number; 0 for a durable state
   */
  record Item(Kind kind, long number, String text) {}

  static StoredEntity read(String id, ReadHandle handle) {
    return new StoredEntity(
        answer(TestEvents.replay(id, 1), handle),
        answer(new Inspect(id), handle).snapshots().stream()
            .map(it -> new LoadSnapshot(id, SnapshotCriteria.upTo(it.sequenceNr())))
            .map(request -> answer(request, handle).orElseThrow())
            .toList(),
        answer(new LoadState(id), handle).filter(it -> it.payload().isPresent()));
  }

  @SuppressWarnings("unchecked") // The rules answer a request with the type that it declares.
  private static <R> R answer(EventRequest<R> request, ReadHandle handle) {
    var unused = new MutationBuilder(0, 0, 0, TestEvents.MAX_BATCH_BYTES);
    return (R) TestEvents.decide(request, handle).decision().applyTo(unused);
  }

  static Payload payloadOf(String text) {
    return new Payload(RepairLoad.STRING_SERIALIZER, "", Bytes.wrap(text.getBytes(ISO_8859_1)));
  }

  static String textOf(Payload payload) {
    return new String(payload.bytes().toArray(), ISO_8859_1);
  }

  /** A snapshot lists the hashes of the events that it includes, and so never their texts. */
  static String markOf(Payload event) {
    return "<" + textOf(event).hashCode() + ">";
  }

  Set<Item> items() {
    var items = new LinkedHashSet<Item>();
    history
        .events()
        .forEach(it -> items.add(new Item(Kind.EVENT, it.sequenceNr(), textOf(it.payload()))));
    snapshots.forEach(
        it -> items.add(new Item(Kind.SNAPSHOT, it.sequenceNr(), textOf(it.payload()))));
    state.ifPresent(it -> items.add(new Item(Kind.STATE, 0, textOf(it.payload().orElseThrow()))));
    return items;
  }

  /** Whether the newest snapshot and the events after it cover the entity's whole history. */
  boolean canRecover() {
    var covered = snapshots.isEmpty() ? history.erasedAt() : snapshots.get(0).sequenceNr();
    return history.deletedTo() <= covered;
  }

  /** Whether a snapshot was computed from another payload than an event now has. */
  boolean hasOutdatedSnapshot() {
    return snapshots.stream()
        .anyMatch(snapshot ->
            history.events().stream()
                .filter(event -> event.sequenceNr() <= snapshot.sequenceNr())
                .anyMatch(it -> !textOf(snapshot.payload()).contains(markOf(it.payload()))));
  }

  /** The request that {@code ctl undelete-entity} sends for this copy of the entity. */
  Undelete undelete(String id, long tombstone) {
    var events =
        new EventPage(
            history.events(),
            /* offsets= */ List.of(),
            /* hasMore= */ false,
            history.highestSequenceNr(),
            history.deletedTo(),
            history.erasedAt());
    return new Undelete(id, tombstone, events, snapshots.stream().findFirst(), state);
  }
}
