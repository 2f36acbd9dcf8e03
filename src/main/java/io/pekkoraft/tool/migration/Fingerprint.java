package io.pekkoraft.tool.migration;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.pekkoraft.internal.eventstore.IdSummary;
import org.jspecify.annotations.Nullable;

/** Identifies the rows of one persistence id. Any insertion, update or deletion changes it. */
@JsonFormat(shape = JsonFormat.Shape.ARRAY)
record Fingerprint(Rows events, Rows snapshots, Rows state) {
  static final Fingerprint NONE = new Fingerprint(Rows.NONE, Rows.NONE, Rows.NONE);

  enum Part {
    EVENTS,
    SNAPSHOTS,
    STATE
  }

  /**
   * @param last the highest sequence number or revision
   * @param count without the rows that are marked as deleted
   * @param hash the sum of the rows' hashes, so that later rows can be added
   */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  record Rows(long last, long count, long hash) {
    static final Rows NONE = new Rows(-1, 0, 0);

    Rows plus(Rows others) {
      return new Rows(Math.max(last, others.last), count + others.count, hash + others.hash);
    }
  }

  Rows of(Part part) {
    return switch (part) {
      case EVENTS -> events;
      case SNAPSHOTS -> snapshots;
      case STATE -> state;
    };
  }

  Fingerprint plus(Part part, Rows rows) {
    return switch (part) {
      case EVENTS -> new Fingerprint(events.plus(rows), snapshots, state);
      case SNAPSHOTS -> new Fingerprint(events, snapshots.plus(rows), state);
      case STATE -> new Fingerprint(events, snapshots, state.plus(rows));
    };
  }

  /** Whether the event store has reached exactly these numbers. */
  boolean matches(@Nullable IdSummary head) {
    return head != null
        && head.highestSequenceNr() == Math.max(0, events.last)
        && head.revision() == Math.max(0, state.last);
  }
}
