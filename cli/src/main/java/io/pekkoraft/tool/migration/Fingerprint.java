package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;

/**
 * A compact summary of the rows (events, snapshots and durable state) of one persistence id. An
 * import, which copies another journal into the event store (this library's replicated storage for
 * Pekko Persistence), can be run repeatedly while the old application is still writing. By
 * comparing fingerprints, a run detects which ids have changed since the previous run, without
 * keeping or comparing the rows themselves. Inserting, updating or deleting a row changes the
 * fingerprint.
 *
 * <p>The hashes of the rows are summed rather than chained, so a database can compute the sum in
 * any order, and fingerprints can be added. For example, suppose that an earlier run has recorded
 * the fingerprint of the events 1 to 100, and the id now has 103 events. The recorded fingerprint
 * plus the fingerprint of the events 101 to 103 must equal the current fingerprint of all 103
 * events. Otherwise one of the first 100 events has changed.
 */
public record Fingerprint(Rows events, Rows snapshots, Rows state) {
  public static final Fingerprint NONE = new Fingerprint(Rows.NONE, Rows.NONE, Rows.NONE);

  public enum Part {
    EVENTS,
    SNAPSHOTS,
    STATE
  }

  /**
   * The fingerprint of the rows in one {@link Part}: the events, the snapshots or the durable
   * state.
   *
   * @param last the highest sequence number or revision, or -1 if there are no rows
   * @param count the number of rows, excluding {@link EntityItem.Deletion} and {@link
   *     EntityItem.Head} rows, which record which sequence numbers have been deleted
   * @param hash the sum of the rows' hashes, to which the hashes of later rows can be added
   * @param maxBytes the size of the largest row. The import uses it to decide how many rows to
   *     fetch from the other journal at once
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

  /**
   * Returns true if the highest sequence number and the state revision that the event store reports
   * for an id match this fingerprint.
   */
  boolean matches(IdSummary head) {
    return head.highestSequenceNr() == Math.max(0, events.last)
        && head.revision() == Math.max(0, state.last);
  }
}
