package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.store.RecordOutput;

/**
 * The indexes from which queries read the events, durable states and persistence ids of an event
 * group in order. An event group is a Raft group that stores a share of the event store's entities.
 *
 * <p>An index key consists of the kind of index, a <em>name</em> such as a tag or an entity type,
 * and an offset. The value refers to the event, durable state or persistence id. Each event and
 * each change of a durable state has its own offset. The offsets that a group assigns increase in
 * commit order, but are not consecutive.
 */
public enum FeedIndex {
  /** The index of events by the entity type of their persistence id. */
  EVENTS_BY_TYPE('E'),
  EVENTS_BY_TAG('T'),
  /**
   * The index of durable states by the entity type of their persistence id. Each state has one
   * entry, at the offset of its last change.
   */
  STATES_BY_TYPE('D'),
  STATES_BY_TAG('C'),
  /**
   * The index of persistence ids. An id gets one entry, at the offset of its first event. The name
   * in the index key is empty, apart from the prefix of the id's {@link Namespace} (its tenant).
   */
  IDS('I');

  private static final FeedIndex[] ALL = values();

  private final char kind;

  FeedIndex(char kind) {
    this.kind = kind;
  }

  char kind() {
    return kind;
  }

  static boolean hasKind(byte kind) {
    for (var index : ALL) {
      if (index.kind == kind) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the value of an index entry, which identifies an event, a durable state or a
   * persistence id.
   *
   * @param number the sequence number of the event, or the revision of the state
   */
  static byte[] entry(String persistenceId, long number) {
    return new RecordOutput().text(persistenceId).number(number).toArray();
  }

  /**
   * Returns the index name for a tag of the given id. The name is qualified with the id's
   * namespace, so that the same tag in different namespaces has separate entries.
   */
  static String name(String persistenceId, String tag) {
    return Namespace.of(persistenceId).qualify(tag);
  }

  /**
   * Returns the index name for the entity type of an id, qualified with the id's namespace. The
   * entity type is the part of the id (without its namespace prefix) before the first {@code |},
   * and is empty if the id has no {@code |}.
   */
  public static String typeOf(String persistenceId) {
    return name(persistenceId, PersistenceIds.typeOf(Namespace.local(persistenceId)));
  }
}
