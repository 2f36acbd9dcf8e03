package io.pekkoraft.tool.migration;

import java.util.Locale;

/** What a copy holds. */
public record Totals(long ids, long events, long snapshots, long states) {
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
