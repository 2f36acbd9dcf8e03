package io.pekkoraft.internal.journal;

import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * The segments of a journal's log, ordered by the byte position at which each starts. Threads that
 * read files hold the {@link #readLock}, so that no file is deleted or closed meanwhile.
 */
final class Segments {
  private final ConcurrentSkipListMap<Long, Segment> byStart = new ConcurrentSkipListMap<>();
  private final ReadWriteLock inUse = new ReentrantReadWriteLock();

  void add(Segment segment) {
    byStart.put(segment.start(), segment);
  }

  void remove(Segment segment) {
    byStart.remove(segment.start());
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

  /** The segment before {@code segment}, if the log still has it. */
  Optional<Segment> before(Segment segment) {
    return Optional.ofNullable(byStart.lowerEntry(segment.start())).map(entry -> entry.getValue());
  }

  /** The segment after {@code segment}; empty for the newest one. */
  Optional<Segment> after(Segment segment) {
    return Optional.ofNullable(byStart.higherEntry(segment.start())).map(entry -> entry.getValue());
  }

  Lock readLock() {
    return inUse.readLock();
  }

  /** Held while files are deleted or closed. */
  Lock exclusiveLock() {
    return inUse.writeLock();
  }
}
