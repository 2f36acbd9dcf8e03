package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;

/**
 * Identifies the rows of one persistence id, so that a run can tell what has changed without
 * keeping or comparing the rows. Any insertion, update or deletion changes it.
 *
 * <p>The hashes of the rows are summed, not chained. So a database can compute the sum in any
 * order, and the fingerprint of the events 1 to 100 plus that of 101 to 103 is that of 1 to 103. If
 * that equation fails, one of the first 100 has changed.
 */
public record Fingerprint(Rows events, Rows snapshots, Rows state) {
  public static final Fingerprint NONE = new Fingerprint(Rows.NONE, Rows.NONE, Rows.NONE);

  public enum Part {
    EVENTS,
    SNAPSHOTS,
    STATE
  }

  /**
   * @param last the highest sequence number or revision
   * @param count without the rows that are marked as deleted
   * @param hash the sum of the rows' hashes, so that later rows can be added
   * @param maxBytes of the largest row, which decides how many are read at once
   */
  public record Rows(long last, long count, long hash, long maxBytes) {
    static final Rows NONE = new Rows(-1, 0, 0, 0);

    public static Rows of(EntityItem item, long hash) {
      var count = item instanceof EntityItem.Deletion || item instanceof EntityItem.Head ? 0 : 1;
      return new Rows(item.number(), count, hash, item.bytes());
    }

    private static Rows read(RecordInput in) {
      return new Rows(in.number() - 1, in.number(), in.number(), in.number());
    }

    Rows plus(Rows others) {
      return new Rows(
          Math.max(last, others.last),
          count + others.count,
          hash + others.hash,
          Math.max(maxBytes, others.maxBytes));
    }
  }

  static Fingerprint read(RecordInput in) {
    return new Fingerprint(Rows.read(in), Rows.read(in), Rows.read(in));
  }

  RecordOutput write(RecordOutput out) {
    for (var rows : List.of(events, snapshots, state)) {
      out.number(rows.last + 1).number(rows.count).number(rows.hash).number(rows.maxBytes);
    }
    return out;
  }

  public Fingerprint plus(Fingerprint more) {
    return new Fingerprint(
        events.plus(more.events), snapshots.plus(more.snapshots), state.plus(more.state));
  }

  Rows of(Part part) {
    return switch (part) {
      case EVENTS -> events;
      case SNAPSHOTS -> snapshots;
      case STATE -> state;
    };
  }

  public Fingerprint plus(Part part, Rows rows) {
    return switch (part) {
      case EVENTS -> new Fingerprint(events.plus(rows), snapshots, state);
      case SNAPSHOTS -> new Fingerprint(events, snapshots.plus(rows), state);
      case STATE -> new Fingerprint(events, snapshots, state.plus(rows));
    };
  }

  /** Whether the event store has reached exactly these numbers. */
  boolean matches(IdSummary head) {
    return head.highestSequenceNr() == Math.max(0, events.last)
        && head.revision() == Math.max(0, state.last);
  }
}
