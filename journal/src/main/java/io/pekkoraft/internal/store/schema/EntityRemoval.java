package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The record of a <em>removal</em>, which is a deletion of a whole entity after which new
 * projections ignore the entity. The commands {@code delete-entity} and {@code erase}, for example,
 * delete an entity in this way. A <em>sweep</em> drops deleted events from the database, either at
 * once or later in the background. The record is stored until all the entity's events have been
 * swept.
 *
 * <p>If a projection has yet to process deleted events, their sweep is normally postponed for a
 * limited time. However, a projection that starts from scratch after a removal must not receive any
 * of the entity's events. Suppose that events 1 to 3 of a customer have been swept, while events 4
 * and 5 are still retained for a slow projection. A new projection would then compute its result
 * from the last two events alone. {@link FeedScan} therefore hides the events from a projection
 * that started from scratch after the removal. To tell which came first, it compares {@link #at}
 * with the offset of the store's latest write at the time of that start.
 *
 * <p>A projection that started before the removal still needs the events. If they are swept before
 * it has processed them, it learns of the loss through {@link RemovalMarks}.
 *
 * @param after the events up to this sequence number had already been deleted before the removal,
 *     for example by Pekko's retention after a snapshot. They are normally recorded in ordinary
 *     {@link DeletionMarks}
 * @param tombstone the sequence number of the removal itself. A removal takes a sequence number as
 *     an event does, and this number is above those of all the entity's events
 * @param at the offset of the write that removed the entity, which is the write's position in the
 *     order of all writes, or {@link #UNWRITTEN}
 */
record EntityRemoval(long after, long tombstone, long at) {
  /**
   * The value of {@link #at} for a new removal whose write is still being prepared, and therefore
   * has no offset yet. This value is never stored.
   */
  static final long UNWRITTEN = 0;

  /**
   * Returns the stored removals of an id, the oldest first. There can be several if the id was
   * reused after a removal.
   */
  static List<EntityRemoval> read(Keys keys, EntityHead head, ReadHandle handle) {
    var removals = new ArrayList<EntityRemoval>();
    if (head.erasedAt() > head.sweptTo()) {
      handle.scan(
          keys.removal(head.sweptTo() + 1),
          Keys.after(keys.removal(head.erasedAt())),
          (key, value) -> removals.add(decode(key, value)));
    }
    return removals;
  }

  static EntityRemoval decode(byte[] key, byte[] value) {
    var in = new RecordInput(value);
    return new EntityRemoval(in.number(), Keys.numberOf(key), in.number());
  }

  byte[] encode() {
    return new RecordOutput().number(after).number(at).toArray();
  }

  /**
   * Returns the first removal that follows the event with this sequence number, which is the
   * removal of the entity that the event belonged to. The event itself may have been deleted
   * earlier.
   */
  static Optional<EntityRemoval> following(long sequenceNr, List<EntityRemoval> removals) {
    return removals.stream().filter(it -> sequenceNr <= it.tombstone).findFirst();
  }

  /**
   * Returns the removal that deleted the event with this sequence number, or empty if none of the
   * given removals has deleted the event.
   */
  static Optional<EntityRemoval> deleting(long sequenceNr, List<EntityRemoval> removals) {
    return following(sequenceNr, removals).filter(it -> sequenceNr > it.after);
  }
}
