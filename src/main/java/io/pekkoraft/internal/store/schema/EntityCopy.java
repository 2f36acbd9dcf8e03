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
 * The data of one entity in memory, picked from the changes of its group. Once filled, any thread
 * may read it.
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
   * @throws CommandRefused if the copy gets too large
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
              + " MiB of heap. Give the command more with -Xmx, or restore the archive into a spare"
              + " directory.");
    }
  }

  /**
   * Takes the entity from the whole group. It reads only the keys of the entity's slice.
   *
   * @throws CommandRefused if the copy gets too large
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

  /** The offset at which a payload of the entity was last replaced, or 0. */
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
   * The request that puts back all events, the newest snapshot and the durable state.
   *
   * @throws SequenceConflict if the snapshot belongs to events in another journal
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
              + " has its events in another journal, whose numbers its snapshot would no longer"
              + " fit.");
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
