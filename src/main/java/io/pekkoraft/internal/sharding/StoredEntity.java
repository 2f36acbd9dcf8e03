package io.pekkoraft.internal.sharding;

import io.pekkoraft.sharding.EntityVersion;
import java.util.Arrays;
import java.util.LinkedList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A serialized entity: a state and the events after it.
 *
 * @param state the serialized state; an empty array stands for the entity's {@code emptyState}
 * @param lastEvent null if there is no event after the state
 */
record StoredEntity(EntityVersion version, byte[] state, @Nullable EventNode lastEvent) {
  /** An entity that was never written, or was deleted. */
  static final StoredEntity NONE = new StoredEntity(EntityVersion.NONE, new byte[0], null);

  /**
   * A node in a linked list of serialized events, newest first. Consecutive versions of an entity
   * share the nodes, so appending copies nothing.
   */
  record EventNode(byte[] bytes, @Nullable EventNode previous) {}

  static StoredEntity of(EntityVersion version, byte[] state, List<byte[]> events) {
    return new StoredEntity(version, state, null).withAppended(version, events);
  }

  boolean exists() {
    return !version.equals(EntityVersion.NONE);
  }

  /** Returns a copy with the version {@code next} and with {@code newEvents} appended. */
  StoredEntity withAppended(EntityVersion next, List<byte[]> newEvents) {
    var last = lastEvent;
    for (var event : newEvents) {
      last = new EventNode(event, last);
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
