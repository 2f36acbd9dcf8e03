package io.pekkoraft.internal.core.raft.wal;

import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The segments (files) of a {@link SegmentedLog}, which is a write-ahead log on the local disk. The
 * segments are ordered by the byte position at which each starts. A byte position is an offset in
 * the whole log, counted across all segments.
 */
final class WalSegments {
  private final ConcurrentSkipListMap<Long, WalSegment> byStart = new ConcurrentSkipListMap<>();

  void add(WalSegment segment) {
    byStart.put(segment.start(), segment);
  }

  void retain(Collection<WalSegment> kept) {
    byStart.values().retainAll(Set.copyOf(kept));
  }

  /** Returns the segment that contains the given byte position. */
  WalSegment containing(long bytePosition) {
    return byStart.floorEntry(bytePosition).getValue();
  }

  /** Returns all segments, oldest first. */
  Collection<WalSegment> all() {
    return byStart.values();
  }

  WalSegment newest() {
    return byStart.lastEntry().getValue();
  }

  /**
   * Returns the sealed segments, to which nothing is appended anymore. These are all segments
   * except the newest.
   */
  Collection<WalSegment> sealed() {
    return byStart.headMap(byStart.lastKey()).values();
  }
}
