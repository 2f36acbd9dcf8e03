package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.replica.ReadHandle;

/**
 * The numbers of a persistence id. They decide which of its keys count, so one write of the head
 * deletes any amount of data atomically. Invariant: {@code sweptTo, erasedAt <= deletedTo <=
 * highest}.
 *
 * @param highest the highest sequence number that was used
 * @param deletedTo the events up to this number are deleted
 * @param sweptTo the keys of the events up to this number are gone
 * @param erasedAt the number that the last deletion of the whole entity has used up, or 0.
 *     Snapshots below it are deleted
 * @param firstOffset of the id's entry in {@link FeedIndex#IDS}; 0 if it has none
 * @param revision of the durable state, or 0
 * @param exists whether anything was written since the entity was last deleted as a whole
 * @param mayHaveSnapshots false if no snapshot was saved since then, which spares a load a seek
 */
public record EntityHead(
    long highest,
    long deletedTo,
    long sweptTo,
    long erasedAt,
    long firstOffset,
    long revision,
    boolean exists,
    boolean mayHaveSnapshots) {
  /** The head of an id that has no keys. */
  static final EntityHead NONE = new EntityHead(0, 0, 0, 0, 0, 0, false, false);

  static EntityHead read(ReadHandle handle, String persistenceId) {
    return handle.get(new Keys(persistenceId).head()).map(EntityHead::decode).orElse(NONE);
  }

  /**
   * Like {@link #read}, but refuses an id that has data and no head. It would pass for a new one,
   * and its next write would replace that data. Only lookups are used, which Bloom filters answer.
   */
  static EntityHead require(ReadHandle handle, String persistenceId) {
    var head = read(handle, persistenceId);
    if (head == NONE) {
      var keys = new Keys(persistenceId);
      if (handle.get(keys.state()).isPresent()
          || handle.get(keys.event(1)).isPresent() && handle.get(keys.stagingMark()).isEmpty()) {
        throw MissingData.of("The record with the sequence numbers of " + persistenceId);
      }
    }
    return head;
  }

  static EntityHead decode(byte[] value) {
    var in = new RecordInput(value);
    return new EntityHead(
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.flag(),
        in.flag());
  }

  byte[] encode() {
    return new RecordOutput()
        .number(highest)
        .number(deletedTo)
        .number(sweptTo)
        .number(erasedAt)
        .number(firstOffset)
        .number(revision)
        .flag(exists)
        .flag(mayHaveSnapshots)
        .toArray();
  }

  EntityHead appended(long sequenceNr, long offset) {
    return new EntityHead(
        sequenceNr,
        deletedTo,
        sweptTo,
        erasedAt,
        firstOffset == 0 ? offset : firstOffset,
        revision,
        true,
        mayHaveSnapshots);
  }

  EntityHead existing() {
    return new EntityHead(
        highest, deletedTo, sweptTo, erasedAt, firstOffset, revision, true, mayHaveSnapshots);
  }

  /** For a deleted entity that is put back. */
  EntityHead continuedAt(long newDeletedTo, long newErasedAt) {
    return new EntityHead(
        newDeletedTo, newDeletedTo, sweptTo, newErasedAt, 0, revision, true, false);
  }

  EntityHead withoutSequenceNrs() {
    return new EntityHead(0, 0, 0, 0, 0, revision, exists, mayHaveSnapshots);
  }

  EntityHead withSnapshot() {
    return new EntityHead(highest, deletedTo, sweptTo, erasedAt, firstOffset, revision, true, true);
  }

  EntityHead withRevision(long newRevision) {
    return new EntityHead(
        highest, deletedTo, sweptTo, erasedAt, firstOffset, newRevision, exists, mayHaveSnapshots);
  }

  EntityHead withEventsDeletedTo(long sequenceNr) {
    var to = Math.max(deletedTo, Math.min(sequenceNr, highest));
    return new EntityHead(
        highest, to, sweptTo, erasedAt, firstOffset, revision, exists, mayHaveSnapshots);
  }

  EntityHead withSweptTo(long sequenceNr) {
    return new EntityHead(
        highest, deletedTo, sequenceNr, erasedAt, firstOffset, revision, exists, mayHaveSnapshots);
  }

  /**
   * An application that uses only the snapshot store has snapshots above {@link #highest}. An
   * entity that does not exist is unchanged, so a repeated deletion uses up no further number.
   */
  EntityHead erased(long newestSnapshot) {
    var tombstone = Math.max(highest, newestSnapshot) + 1;
    return exists
        ? new EntityHead(tombstone, tombstone, sweptTo, tombstone, 0, revision, false, false)
        : this;
  }

  /** Whether deleted events may still have keys. */
  public boolean hasUnswept() {
    return sweptTo < deletedTo;
  }

  IdSummary summary(String persistenceId) {
    return new IdSummary(persistenceId, highest, revision, exists);
  }

  void requireHighest(String persistenceId, long expected) {
    SequenceConflict.requireReached(persistenceId, highest, expected);
    if (highest > expected) {
      throw new SequenceConflict(
          persistenceId
              + " is at sequence number "
              + highest
              + ", not "
              + expected
              + ": another writer has changed it.");
    }
  }
}
