package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.schema.EntityHead;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The committed heads of the latest ids. A write to one of them reads nothing from the store. A
 * cache belongs to one session, in which no other writer changes a head, so no entry has to be
 * invalidated.
 */
final class HeadCache {
  /** An estimate for a head, its entry, and an empty id. */
  private static final int ENTRY_BYTES = 160;

  private final long maxBytes;

  /** The least recently used first. */
  private final Map<String, EntityHead> heads =
      new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

  private long bytes;

  HeadCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  Optional<EntityHead> get(String persistenceId) {
    return Optional.ofNullable(heads.get(persistenceId));
  }

  void put(String persistenceId, EntityHead head) {
    if (heads.put(persistenceId, head) == null) {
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
