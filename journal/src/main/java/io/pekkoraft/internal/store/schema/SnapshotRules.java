package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EntityInventory;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.Done;

/**
 * The rules for saving, loading and deleting the snapshots of one persistence id. These are the
 * snapshots of Pekko Persistence entities, not Raft snapshots. Each snapshot is stored under its
 * sequence number, with the newest snapshot first in key order.
 */
final class SnapshotRules {
  private SnapshotRules() {}

  private record Stored(long sequenceNr, long timestamp, Blob blob, Optional<Payload> metadata) {
    static Stored decode(byte[] key, byte[] value) {
      var in = new RecordInput(value);
      return new Stored(
          Keys.sequenceNrOfSnapshot(key),
          in.number(),
          Blob.read(in),
          in.optional(RecordInput::payload));
    }

    byte[] encode() {
      return Blob.write(new RecordOutput().number(timestamp), blob)
          .optional(metadata, RecordOutput::payload)
          .toArray();
    }
  }

  static RequestDecision<Done> save(SaveSnapshot request, EntityHead head, ReadHandle handle) {
    SequenceConflict.requireReached(
        request.persistenceId(), head.highest(), request.requiredSequenceNr());
    var snapshot = request.snapshot();
    // Reject a snapshot from before the entity's deletion, because a delayed save must not bring
    // back the state of a deleted entity.
    if (snapshot.sequenceNr() < head.erasedAt()) {
      throw new SequenceConflict(
          "Snapshot "
              + snapshot.sequenceNr()
              + " of "
              + request.persistenceId()
              + " was not stored, because the entity was deleted at sequence number "
              + head.erasedAt()
              + ".");
    }
    var keys = new Keys(request.persistenceId());
    var key = keys.snapshot(snapshot.sequenceNr());
    var replaced = handle.get(key).map(value -> Stored.decode(key, value).blob().pieceKeys());
    return change -> {
      if (replaced.isPresent()) {
        // Delete the key before overwriting it, because the store schedules the erasure of old
        // bytes from its files only for deleted keys, not for overwritten keys.
        change.delete(key);
        replaced.get().forEach(change::delete);
      }
      var blob = change.putBlob(keys, snapshot.payload());
      change.put(
          key,
          new Stored(
                  snapshot.sequenceNr(),
                  change.timestampFor(snapshot.timestamp()),
                  blob,
                  snapshot.metadata())
              .encode());
      if (!head.equals(head.withSnapshot())) {
        change.putHead(keys, head.withSnapshot());
      }
      return Done.done();
    };
  }

  static Optional<SnapshotRecord> load(
      String persistenceId, SnapshotCriteria criteria, EntityHead head, ReadHandle handle) {
    if (!head.mayHaveSnapshots()) {
      return Optional.empty();
    }
    return newest(new Keys(persistenceId), criteria, handle)
        // Ignore snapshots from before the deletion of the whole entity. They count as deleted, but
        // their keys may not have been removed yet.
        .filter(stored -> stored.sequenceNr() >= head.erasedAt())
        .map(stored ->
            new SnapshotRecord(
                stored.sequenceNr(),
                stored.timestamp(),
                stored.blob().load(handle),
                stored.metadata()));
  }

  /**
   * Returns the sequence numbers and timestamps of at most {@code max} snapshots that are not
   * deleted, the newest first.
   */
  static List<EntityInventory.Snapshot> list(
      Keys keys, EntityHead head, int max, ReadHandle handle) {
    var found = new ArrayList<EntityInventory.Snapshot>();
    if (head.mayHaveSnapshots()) {
      select(
          keys,
          SnapshotCriteria.between(head.erasedAt(), Long.MAX_VALUE),
          handle,
          it ->
              found.add(new EntityInventory.Snapshot(it.sequenceNr(), it.timestamp()))
                  && found.size() < max);
    }
    return found;
  }

  static long newestSequenceNr(Keys keys, ReadHandle handle) {
    return newest(keys, SnapshotCriteria.ALL, handle).map(Stored::sequenceNr).orElse(0L);
  }

  static boolean hasAny(Keys keys, SnapshotCriteria criteria, ReadHandle handle) {
    return newest(keys, criteria, handle).isPresent();
  }

  private static Optional<Stored> newest(Keys keys, SnapshotCriteria criteria, ReadHandle handle) {
    var found = new ArrayList<Stored>();
    select(
        keys,
        criteria,
        handle,
        stored -> {
          found.add(stored);
          return false;
        });
    return found.stream().findFirst();
  }

  /**
   * Prepares the deletion of the snapshots that match the request's criteria. These snapshots stay
   * visible until their keys are gone. One execution of the request deletes only a limited amount
   * of data (see {@link KeysToDelete}). The request is therefore repeated until all the keys have
   * been deleted, and only then is the reply sent.
   */
  static RequestDecision<Done> delete(DeleteSnapshots request, ReadHandle handle) {
    var garbage = new KeysToDelete();
    collect(new Keys(request.persistenceId()), request.criteria(), handle, garbage);
    return change -> {
      garbage.deleteIn(change);
      if (garbage.hasMore()) {
        change.followWith(MutationBuilder.FollowUp.REPEAT);
      }
      return Done.done();
    };
  }

  static void collect(
      Keys keys, SnapshotCriteria criteria, ReadHandle handle, KeysToDelete garbage) {
    select(
        keys,
        criteria,
        handle,
        stored ->
            garbage.offer(
                keys.snapshot(stored.sequenceNr()),
                stored.blob().inline().bytes().size(),
                stored.blob().pieceKeys()));
  }

  /**
   * Visits the snapshots that match the criteria, the newest first, for as long as the visitor
   * returns true.
   */
  private static void select(
      Keys keys, SnapshotCriteria criteria, ReadHandle handle, Predicate<Stored> visitor) {
    var min = Math.max(0, criteria.minSequenceNr());
    if (min > criteria.maxSequenceNr()) {
      return;
    }
    handle.scan(
        keys.snapshot(criteria.maxSequenceNr()),
        Keys.after(keys.snapshot(min)),
        (key, value) -> {
          var stored = Stored.decode(key, value);
          return stored.timestamp() < criteria.minTimestamp()
              || stored.timestamp() > criteria.maxTimestamp()
              || visitor.test(stored);
        });
  }
}
