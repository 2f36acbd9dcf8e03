package io.pekkoraft.internal.sharding;

import io.pekkoraft.sharding.EntityVersion;
import java.util.Arrays;
import java.util.LinkedList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A serialized entity: a state and the events after it.
 *
 * @param state the serialized state; empty for the empty state
 * @param lastEvent null if there is no event after the state
 */
record StoredEntity(EntityVersion version, byte[] state, @Nullable Event lastEvent) {
  /** An entity without any event. */
  static final StoredEntity NONE = new StoredEntity(EntityVersion.NONE, new byte[0], null);

  /**
   * A node in a linked list of serialized events, newest first. Consecutive versions of an entity
   * share the nodes, so appending copies nothing.
   */
  private record Event(byte[] bytes, @Nullable Event previous) {}

  static StoredEntity of(EntityVersion version, byte[] state, List<byte[]> events) {
    return new StoredEntity(version, state, null).with(version, events);
  }

  StoredEntity with(EntityVersion next, List<byte[]> more) {
    var last = lastEvent;
    for (var event : more) {
      last = new Event(event, last);
    }
    return new StoredEntity(next, state, last);
  }

  /** The events after the state, oldest first. */
  List<byte[]> events() {
    var events = new LinkedList<byte[]>();
    for (var event = lastEvent; event != null; event = event.previous()) {
      events.addFirst(event.bytes());
    }
    return events;
  }

  /** The number of bytes of the state and the events. */
  long size() {
    return state.length + events().stream().mapToLong(event -> event.length).sum();
  }

  int contentHash() {
    return 31 * Arrays.hashCode(state) + Arrays.deepHashCode(events().toArray());
  }
}
