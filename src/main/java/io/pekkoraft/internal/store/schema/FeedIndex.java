package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.store.RecordOutput;

/**
 * The orders in which queries read a group. Each event and each change of a durable state has an
 * offset of its own. Offsets ascend in the order of the commits, with gaps, and are never reused.
 */
public enum FeedIndex {
  /** Events, by the entity type of their persistence id. */
  EVENTS_BY_TYPE('E'),
  EVENTS_BY_TAG('T'),
  /** The last change of each durable state, by the entity type of its persistence id. */
  STATES_BY_TYPE('D'),
  STATES_BY_TAG('C'),
  /** Persistence ids, at the offset of their first event. The name is empty. */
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
   * The value of an index key.
   *
   * @param number the sequence number or the revision
   */
  static byte[] entry(String persistenceId, long number) {
    return new RecordOutput().text(persistenceId).number(number).toArray();
  }

  /** The name under which an id is indexed for a tag. Each namespace has its own names. */
  static String name(String persistenceId, String tag) {
    return Namespace.of(persistenceId).qualify(tag);
  }

  /** The name for the entity type, which is empty for an id without a separator. */
  public static String typeOf(String persistenceId) {
    return name(persistenceId, PersistenceIds.typeOf(Namespace.local(persistenceId)));
  }
}
