package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The deletion of a whole entity by {@code delete-entity} or {@code erase}. It is stored until all
 * events of the entity are swept.
 *
 * <p>A projection that starts after a removal must get none of the entity's events. Suppose that
 * events 1 to 3 of a customer are swept, and events 4 and 5 are still held back for a slow view. A
 * new view would build rows from the last two alone. So {@link FeedScan} hides the events from each
 * projection whose start is at or after {@link #at}, and {@link RemovalMarks} tells only the other
 * projections that the events are gone.
 *
 * @param after the events up to this sequence number had already been deleted, for example by
 *     retention. They leave ordinary {@link DeletionMarks}
 * @param tombstone the sequence number that the removal has used up
 * @param at the offset of the removal, or {@link #UNWRITTEN}
 */
record EntityRemoval(long after, long tombstone, long at) {
  /** A removal that is being decided gets its offset only when the writer applies the decision. */
  static final long UNWRITTEN = 0;

  /** The removals of an id, the oldest first. An id that is used again can have several. */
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

  /** The first removal that follows an event, and has thus ended the life of its entity. */
  static Optional<EntityRemoval> following(long sequenceNr, List<EntityRemoval> removals) {
    return removals.stream().filter(it -> sequenceNr <= it.tombstone).findFirst();
  }

  /** The removal that has deleted an event; empty if the event was deleted in another way. */
  static Optional<EntityRemoval> deleting(long sequenceNr, List<EntityRemoval> removals) {
    return following(sequenceNr, removals).filter(it -> sequenceNr > it.after);
  }
}
