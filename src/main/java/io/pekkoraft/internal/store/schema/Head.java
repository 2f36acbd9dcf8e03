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
 * @param firstOffset of the id's entry in {@link Index#IDS}; 0 if it has none
 * @param revision of the durable state, or 0
 * @param exists whether anything was written since the entity was last deleted as a whole
 * @param mayHaveSnapshots false if no snapshot was saved since then, which spares a load a seek
 */
public record Head(
    long highest,
    long deletedTo,
    long sweptTo,
    long erasedAt,
    long firstOffset,
    long revision,
    boolean exists,
    boolean mayHaveSnapshots) {
  /** The head of an id that has no keys. */
  static final Head NONE = new Head(0, 0, 0, 0, 0, 0, false, false);

  static Head read(ReadHandle handle, String persistenceId) {
    return handle.get(new Keys(persistenceId).head()).map(Head::decode).orElse(NONE);
  }

  /**
   * Like {@link #read}, but refuses an id that has data and no head. It would pass for a new one,
   * and its next write would replace that data. Only lookups are used, which Bloom filters answer.
   */
  static Head require(ReadHandle handle, String persistenceId) {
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

  static Head decode(byte[] value) {
    var in = new RecordInput(value);
    return new Head(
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

  Head appended(long sequenceNr, long offset) {
    return new Head(
        sequenceNr,
        deletedTo,
        sweptTo,
        erasedAt,
        firstOffset == 0 ? offset : firstOffset,
        revision,
        true,
        mayHaveSnapshots);
  }

  Head existing() {
    return new Head(
        highest, deletedTo, sweptTo, erasedAt, firstOffset, revision, true, mayHaveSnapshots);
  }

  /** For a deleted entity that is put back. */
  Head continuedAt(long newDeletedTo, long newErasedAt) {
    return new Head(newDeletedTo, newDeletedTo, sweptTo, newErasedAt, 0, revision, true, false);
  }

  Head withoutSequenceNrs() {
    return new Head(0, 0, 0, 0, 0, revision, exists, mayHaveSnapshots);
  }

  Head withSnapshot() {
    return new Head(highest, deletedTo, sweptTo, erasedAt, firstOffset, revision, true, true);
  }

  Head withRevision(long newRevision) {
    return new Head(
        highest, deletedTo, sweptTo, erasedAt, firstOffset, newRevision, exists, mayHaveSnapshots);
  }

  Head withEventsDeletedTo(long sequenceNr) {
    var to = Math.max(deletedTo, Math.min(sequenceNr, highest));
    return new Head(
        highest, to, sweptTo, erasedAt, firstOffset, revision, exists, mayHaveSnapshots);
  }

  Head withSweptTo(long sequenceNr) {
    return new Head(
        highest, deletedTo, sequenceNr, erasedAt, firstOffset, revision, exists, mayHaveSnapshots);
  }

  /**
   * An application that uses only the snapshot store has snapshots above {@link #highest}. An
   * entity that does not exist is unchanged, so a repeated deletion uses up no further number.
   */
  Head erased(long newestSnapshot) {
    var tombstone = Math.max(highest, newestSnapshot) + 1;
    return exists
        ? new Head(tombstone, tombstone, sweptTo, tombstone, 0, revision, false, false)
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
