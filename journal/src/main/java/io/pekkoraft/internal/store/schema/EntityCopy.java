package io.pekkoraft.internal.store.schema;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An in-memory copy of the data of one entity, extracted from the data of its event group (the Raft
 * group that stores the entity). It is used to read an entity from the backup archive (the
 * cluster's continuous backup) as of an earlier time, for example to restore an entity that was
 * deleted by mistake.
 *
 * <p>The caller fills the copy from a single thread, with {@link #addFrom} or {@link #add}. After
 * that, any thread may read it. A large payload is stored in pieces (see {@link Blob}) whose keys
 * contain a slice but no persistence id. The copy therefore includes the pieces of all entities in
 * the same slice.
 */
public final class EntityCopy {
  private final String id;
  private final Keys keys;
  private final long maxBytes;
  private final InMemoryHandle data = new InMemoryHandle();
  private long bytes;

  public EntityCopy(String persistenceId, long maxBytes) {
    this.id = persistenceId;
    this.keys = new Keys(persistenceId);
    this.maxBytes = maxBytes;
  }

  /**
   * Applies those of a group's changes that may be needed to read the entity, and ignores the
   * others.
   *
   * @throws CommandRefused if the copy exceeds its size limit
   */
  public void add(Mutations changes) {
    changes.forEach(
        (key, value) -> replace(key, Optional.of(value)), key -> replace(key, Optional.empty()));
    if (bytes > maxBytes) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          id
              + " and the large payloads of its slice need more than "
              + (maxBytes >> 20)
              + " MiB of heap. Run the command with a larger heap (-Xmx), or restore the archive"
              + " into a spare directory.");
    }
  }

  /**
   * Copies the entity's data from a read handle on its group. Only keys in the entity's slice are
   * read.
   *
   * @throws CommandRefused if the copy exceeds its size limit
   */
  public EntityCopy addFrom(ReadHandle group) {
    for (var prefix : keys.ownedPrefixes()) {
      group.scan(
          prefix,
          Keys.endOf(prefix),
          (key, value) -> {
            add(Mutations.builder().put(key, value).build());
            return true;
          });
    }
    return this;
  }

  private void replace(byte[] key, Optional<byte[]> value) {
    if (keys.mayOwn(key)) {
      bytes += sizeOf(key, value) - sizeOf(key, data.get(key));
      var change = Mutations.builder();
      data.write((value.isPresent() ? change.put(key, value.get()) : change.delete(key)).build());
    }
  }

  private static int sizeOf(byte[] key, Optional<byte[]> value) {
    return value.map(present -> key.length + present.length).orElse(0);
  }

  /**
   * Returns the offset (the position in the order of all writes) of the last write that replaced
   * the payload of one of the entity's events, or 0 if there was no such write.
   */
  public long replacedAt() {
    return ReplacementRules.lastOffset(keys, data);
  }

  public boolean exists() {
    return EntityHead.read(data, id).exists();
  }

  public EventPage events(long fromSequenceNr, long max) {
    return EventRules.replay(
        new Replay(id, fromSequenceNr, Long.MAX_VALUE, max), EntityHead.require(data, id), data);
  }

  /**
   * Returns the request that restores the entity from this copy: all its events, its newest
   * snapshot and its durable state.
   *
   * @param tombstone the highest sequence number that the request expects the id to have in the
   *     target event store. Deleting a whole entity uses up a sequence number, as an event does, so
   *     the highest number of a deleted entity is normally that of its deletion
   * @throws SequenceConflict if the snapshot is ahead of the stored events, which normally means
   *     that the entity keeps its events in another journal
   */
  public Undelete undelete(long tombstone) {
    var head = EntityHead.read(data, id);
    var page = events(1, Long.MAX_VALUE);
    var events = new ArrayList<>(page.events());
    while (page.hasMore()) {
      page = events(page.nextSequenceNr(), Long.MAX_VALUE);
      events.addAll(page.events());
    }
    var snapshot = SnapshotRules.load(id, SnapshotCriteria.ALL, head, data);
    if (snapshot.filter(it -> it.sequenceNr() > head.highest()).isPresent()) {
      throw new SequenceConflict(
          id
              + " has its events in another journal, and its restored snapshot would no longer"
              + " match the sequence numbers of these events.");
    }
    return new Undelete(
        id,
        tombstone,
        new EventPage(
            events,
            /* offsets= */ List.of(),
            false,
            head.highest(),
            head.deletedTo(),
            head.erasedAt()),
        snapshot,
        DurableStateRules.read(id, head, data)
            .map(stored -> stored.load(data))
            .filter(it -> it.payload().isPresent()));
  }
}
