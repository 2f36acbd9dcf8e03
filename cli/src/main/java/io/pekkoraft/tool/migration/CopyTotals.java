package io.pekkoraft.tool.migration;

import java.util.Locale;

/**
 * The numbers of persistence ids, events, snapshots and durable states in the copy of a journal,
 * including those that earlier runs of the migration have copied. The {@code migrate} command
 * prints these totals after it has copied the data.
 */
public record CopyTotals(long ids, long events, long snapshots, long states) {
  CopyTotals plus(Fingerprint id) {
    return new CopyTotals(
        ids + 1,
        events + id.events().count(),
        snapshots + id.snapshots().count(),
        states + id.state().count());
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "Persistence ids: %d, events: %d, snapshots: %d, durable states: %d.",
        ids,
        events,
        snapshots,
        states);
  }
}
