package io.pekkoraft.internal.core.raft.wal;

import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;

/** The segments of a journal's log, ordered by the byte position at which each starts. */
final class Segments {
  private final ConcurrentSkipListMap<Long, Segment> byStart = new ConcurrentSkipListMap<>();

  void add(Segment segment) {
    byStart.put(segment.start(), segment);
  }

  void retain(Collection<Segment> kept) {
    byStart.values().retainAll(Set.copyOf(kept));
  }

  /** The segment that contains the given byte position. */
  Segment containing(long bytePosition) {
    return byStart.floorEntry(bytePosition).getValue();
  }

  /** All segments, the oldest first. */
  Collection<Segment> all() {
    return byStart.values();
  }

  Segment newest() {
    return byStart.lastEntry().getValue();
  }

  /** All segments except the newest. */
  Collection<Segment> sealed() {
    return byStart.headMap(byStart.lastKey()).values();
  }
}
