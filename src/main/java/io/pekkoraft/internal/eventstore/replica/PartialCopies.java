package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.CopyPart.Position;
import io.pekkoraft.internal.raft.serialization.RaftCbor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The copies that this node has begun to receive. Each has its own range, which the catalog does
 * not name, so no reader sees it. The first key of that range holds the replica's name and the
 * copy's position. Guarded by the monitor of its {@link Database}.
 */
final class PartialCopies {
  /** A flush for each part would leave the store with many small files. */
  private static final int PARTS_PER_FLUSH = 16;

  private final Map<String, Copy> copies = new TreeMap<>();

  /** The value of the first key. */
  private record Mark(String replica, Position position) {}

  static final class Copy {
    final int range;
    private final String name;
    private Position position = Position.START;
    private CopyTimeout timeout = new CopyTimeout();
    private long durableBatch;
    private long parts;

    private Copy(String name, int range) {
      this.name = name;
      this.range = range;
    }

    Position position() {
      return position;
    }

    /** A crash sets the copy back to this batch at most. */
    long durableBatch() {
      return durableBatch;
    }

    /** Returns the new value of the first key. */
    byte[] moveTo(Position next) {
      position = next;
      timeout = new CopyTimeout();
      return RaftCbor.write(new Mark(name, next));
    }

    /** Counts a part, and returns whether the copy must be flushed. */
    boolean partStored() {
      return parts++ % PARTS_PER_FLUSH == 0;
    }

    void flushed(Position at) {
      durableBatch = at.history().batch();
    }
  }

  void load(int range, byte[] firstValue) {
    var mark = RaftCbor.read(Bytes.wrap(firstValue), Mark.class);
    var copy = begin(mark.replica(), range);
    copy.position = mark.position();
    copy.flushed(copy.position);
  }

  Copy begin(String name, int range) {
    var copy = new Copy(name, range);
    copies.put(name, copy);
    return copy;
  }

  Optional<Copy> find(String name) {
    return Optional.ofNullable(copies.get(name));
  }

  Optional<Copy> findAt(String name, Position position) {
    return find(name).filter(copy -> copy.position.equals(position));
  }

  Optional<Copy> remove(String name) {
    return Optional.ofNullable(copies.remove(name));
  }

  /** Whether a replica that has stored this batch has no use for its partial copy. */
  boolean isOvertaken(String name, long batch) {
    var copy = copies.get(name);
    return copy != null && batch >= copy.position.history().batch();
  }

  List<String> expired(long nowNanos) {
    return copies.values().stream()
        .filter(copy -> copy.timeout.hasExpired(nowNanos))
        .map(copy -> copy.name)
        .toList();
  }

  Set<String> names() {
    return copies.keySet();
  }

  List<Integer> ranges() {
    return copies.values().stream().map(copy -> copy.range).toList();
  }
}
