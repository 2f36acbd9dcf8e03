package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.schema.EntityHead;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A least-recently-used cache of committed head records. A head record ({@link EntityHead}) holds
 * the sequence numbers of one persistence id. If the record is cached, the writer (the actor that
 * executes a group's requests on the leader's node) can validate most appends without reading the
 * store.
 *
 * <p>A cache belongs to one {@link WriterSession}. No other writer can change a head record while
 * that session is current, so entries never have to be invalidated.
 */
final class HeadCache {
  /** The estimated memory for a head record, its map entry, and an empty persistence id. */
  private static final int ENTRY_BYTES = 184;

  /**
   * A head record.
   *
   * @param repairedAt an upper bound for the offset of the id's last repair
   */
  record Entry(EntityHead head, long repairedAt) {}

  private final long maxBytes;

  /** The head records by persistence id, the least recently used first. */
  private final Map<String, Entry> heads = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

  private long bytes;

  HeadCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  Optional<Entry> get(String persistenceId) {
    return Optional.ofNullable(heads.get(persistenceId));
  }

  void put(String persistenceId, EntityHead head, long repairedAt) {
    if (heads.put(persistenceId, new Entry(head, repairedAt)) == null) {
      bytes += bytesOf(persistenceId);
    }
    while (bytes > maxBytes) {
      var eldest = heads.keySet().iterator().next();
      heads.remove(eldest);
      bytes -= bytesOf(eldest);
    }
  }

  void clear() {
    heads.clear();
    bytes = 0;
  }

  private static long bytesOf(String persistenceId) {
    return ENTRY_BYTES + (long) Character.BYTES * persistenceId.length();
  }
}
