package io.pekkoraft.internal.eventstore;

import java.util.List;
import java.util.Optional;

/**
 * Consecutive entries of a feed in one group.
 *
 * @param readTo the feed has no further entries up to here
 * @param end the highest offset that was assigned when the page was read
 */
public record FeedPage(List<Entry> entries, FeedPosition readTo, long end) {
  /**
   * An event, the last change of a durable state, or a persistence id.
   *
   * @param number the sequence number or revision
   * @param payload empty for a deleted state, and for an id
   */
  public record Entry(
      FeedPosition position,
      String persistenceId,
      long number,
      long timestamp,
      Optional<Payload> payload,
      String adapterManifest,
      Optional<Payload> metadata) {
    public static Entry of(FeedPosition position, String persistenceId, EventRecord event) {
      return new Entry(
          position,
          persistenceId,
          event.sequenceNr(),
          event.timestamp(),
          Optional.of(event.payload()),
          event.adapterManifest(),
          event.metadata());
    }
  }

  public boolean isAtEnd() {
    return readTo.offset() >= end;
  }
}
