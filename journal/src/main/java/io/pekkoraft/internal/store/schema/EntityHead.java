package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.replica.ReadHandle;

/**
 * The <em>head record</em> of a persistence id, which holds the id's sequence numbers and revision.
 *
 * <p>The head record determines which of the id's other keys are visible. A single write of the
 * head record can therefore delete any amount of data atomically. The same write removes as many of
 * the hidden keys as it can, and a background <em>sweep</em> removes the rest (see {@link
 * DeletionRules}). For example, with {@code sweptTo} 3, {@code deletedTo} 5 and {@code highest} 8,
 * the keys of events 1 to 3 have been removed, events 4 and 5 are deleted but still have keys, and
 * events 6 to 8 are visible.
 *
 * <p>A deletion of the <em>whole entity</em> deletes all its events and snapshots. It also deletes
 * the durable state, unless the request asks to keep that state.
 *
 * <p>Invariant: {@code max(sweptTo, erasedAt) <= deletedTo <= highest}.
 *
 * @param highest the highest sequence number that has been used
 * @param deletedTo the events up to this sequence number are deleted
 * @param sweptTo the keys of the events up to this sequence number have been removed
 * @param erasedAt the sequence number of the last deletion of the whole entity, or 0. Such a
 *     deletion uses up a sequence number, as an event does. Snapshots with a lower number count as
 *     deleted
 * @param firstOffset the offset (the position in the order of all writes) of the entity's first
 *     event. The index of all persistence ids ({@link FeedIndex#IDS}) lists the id under this
 *     offset. The value is 0 if the id is not listed, for example after a deletion of the whole
 *     entity
 * @param revision the last revision that the durable state has used, or 0. Deleting the durable
 *     state also uses up a revision
 * @param exists normally true if the entity has been written since the last deletion of the whole
 *     entity (or at all, if there was no such deletion), or if that deletion has kept its durable
 *     state
 * @param mayHaveSnapshots false if no snapshot has been saved since the whole entity was last
 *     deleted. Loading a snapshot then needs no seek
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
  /** The value that stands for an id without a stored head record. */
  static final EntityHead NONE = new EntityHead(0, 0, 0, 0, 0, 0, false, false);

  static EntityHead read(ReadHandle handle, String persistenceId) {
    return handle.get(new Keys(persistenceId).head()).map(EntityHead::decode).orElse(NONE);
  }

  /**
   * Works like {@link #read}, but throws a {@link MissingData} error if the id has no head record
   * although it has a durable state or an event with sequence number 1. Such an id would otherwise
   * be treated as new, and its next write would overwrite the data. The event does not count if the
   * id has an unfinished large write, because such a write stores its events in several steps and
   * the head record only in the last step (see {@link StagedKeys}). The check uses only point
   * lookups, which RocksDB's Bloom filters make cheap.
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

  /**
   * Returns the head record from which a deleted entity continues when its data is restored (see
   * {@link Undeletion}). The entity exists again but has no visible events yet. The restored events
   * follow {@code newDeletedTo}.
   */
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
   * Returns the head record after the deletion of the whole entity, which consumes one sequence
   * number as a tombstone. If the entity does not exist, the record is returned unchanged, so a
   * repeated deletion does not consume another number.
   *
   * @param newestSnapshot the sequence number of the newest snapshot, which the tombstone must also
   *     exceed. A snapshot's number can be above {@link #highest}, for example if the application
   *     uses only the snapshot store
   */
  EntityHead erased(long newestSnapshot) {
    var tombstone = Math.max(highest, newestSnapshot) + 1;
    return exists
        ? new EntityHead(tombstone, tombstone, sweptTo, tombstone, 0, revision, false, false)
        : this;
  }

  /** Returns true if the keys of some deleted events may not have been removed yet. */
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
