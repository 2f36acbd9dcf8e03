package io.pekkoraft.internal.core.raft.wal;

import java.util.Arrays;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Maps the sequence numbers of one persistence id to the byte positions and sizes of the events'
 * records in the write-ahead log. {@link EventIndex} keeps one instance for each persistence id.
 *
 * <p>The entries are stored in <em>runs</em>, which are arrays for up to 256 consecutive sequence
 * numbers, so no change has to copy more than one run.
 *
 * <p>Events may be added in any order, and sequence numbers may be missing in between. This is
 * necessary because the log removes an old file by first copying the records that are still needed
 * to the end of the log. When the log is next opened and read from start to end, these older events
 * may be found after newer events.
 */
final class EventPositions {
  private static final int MAX_RUN_LENGTH = 256;

  /** The runs of consecutive events, keyed by the sequence number of each run's first event. */
  private final TreeMap<Long, Run> runs = new TreeMap<>();

  /** A callback that receives the byte position and the size of an event's record. */
  @FunctionalInterface
  interface Visitor {
    void visit(long sequenceNr, long position, int size);
  }

  private static final class Run {
    private long[] positions = new long[1];
    private int[] sizes = new int[1];
    private int length;

    private void set(int slot, long position, int size) {
      if (slot == positions.length) {
        copyRange(0, Math.min(2 * length, MAX_RUN_LENGTH));
      }
      positions[slot] = position;
      sizes[slot] = size;
      length = Math.max(length, slot + 1);
    }

    private void removeFirst(int slots) {
      copyRange(slots, length);
      length -= slots;
    }

    private void copyRange(int from, int to) {
      positions = Arrays.copyOfRange(positions, from, to);
      sizes = Arrays.copyOfRange(sizes, from, to);
    }
  }

  /**
   * Stores the byte position and the size of an event's record, replacing any earlier values for
   * that sequence number.
   */
  void put(long sequenceNr, long position, int size) {
    var before = runs.floorEntry(sequenceNr);
    long slot = before == null ? MAX_RUN_LENGTH : sequenceNr - before.getKey();
    if (slot < MAX_RUN_LENGTH && slot <= before.getValue().length) {
      before.getValue().set((int) slot, position, size);
    } else {
      var run = new Run();
      run.set(0, position, size);
      runs.put(sequenceNr, run);
    }
  }

  void removeThrough(long sequenceNr) {
    var last = runs.floorEntry(sequenceNr);
    runs.headMap(sequenceNr, true).clear();
    if (last != null && sequenceNr - last.getKey() + 1 < last.getValue().length) {
      last.getValue().removeFirst((int) (sequenceNr - last.getKey() + 1));
      runs.put(sequenceNr + 1, last.getValue());
    }
  }

  /**
   * Passes up to {@code max} events with sequence numbers from {@code from} to {@code to}
   * (inclusive) to {@code visitor}, in ascending order.
   */
  void visit(long from, long to, long max, Visitor visitor) {
    long left = max;
    for (var entry :
        runs.tailMap(Objects.requireNonNullElse(runs.floorKey(from), from)).entrySet()) {
      long first = entry.getKey();
      Run run = entry.getValue();
      for (long slot = Math.max(0, from - first); slot < run.length; slot++) {
        if (first + slot > to || left-- == 0) {
          return;
        }
        visitor.visit(first + slot, run.positions[(int) slot], run.sizes[(int) slot]);
      }
    }
  }
}
