package io.pekkoraft.internal.core.raft.wal;

import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;

/** The segments of a journal's log, ordered by the byte position at which each starts. */
final class WalSegments {
  private final ConcurrentSkipListMap<Long, WalSegment> byStart = new ConcurrentSkipListMap<>();

  void add(WalSegment segment) {
    byStart.put(segment.start(), segment);
  }

  void retain(Collection<WalSegment> kept) {
    byStart.values().retainAll(Set.copyOf(kept));
  }

  /** The segment that contains the given byte position. */
  WalSegment containing(long bytePosition) {
    return byStart.floorEntry(bytePosition).getValue();
  }

  /** All segments, the oldest first. */
  Collection<WalSegment> all() {
    return byStart.values();
  }

  WalSegment newest() {
    return byStart.lastEntry().getValue();
  }

  /** All segments except the newest. */
  Collection<WalSegment> sealed() {
    return byStart.headMap(byStart.lastKey()).values();
  }
}
