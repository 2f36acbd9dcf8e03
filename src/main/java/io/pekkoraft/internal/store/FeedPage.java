package io.pekkoraft.internal.store;

import java.util.List;
import java.util.Optional;

/**
 * Consecutive entries of a feed in one group.
 *
 * @param readTo the feed has no further entries up to here
 * @param end the group's last offset when the page was read
 * @param nextBytes the size of the entry that did not fit, or 0
 * @param hasGap only for a projection: whether an event after the start of the page was swept, on
 *     this page or a later one
 */
public record FeedPage(List<Entry> entries, long readTo, long end, int nextBytes, boolean hasGap) {
  /** A larger entry is returned only to a request that has room for it. */
  public static final int MAX_BYTES = 256 << 10;

  /** An estimate of the objects of one entry. */
  public static final int ENTRY_OVERHEAD_BYTES = 320;

  /**
   * An event, the last change of a durable state, or a persistence id.
   *
   * @param number the sequence number or revision
   * @param payload empty for a deleted state, and for an id
   */
  public record Entry(
      long offset,
      String persistenceId,
      long number,
      long timestamp,
      Optional<Payload> payload,
      String adapterManifest,
      Optional<Payload> metadata) {
    public static Entry of(long offset, String persistenceId, EventRecord event) {
      return new Entry(
          offset,
          persistenceId,
          event.sequenceNr(),
          event.timestamp(),
          Optional.of(event.payload()),
          event.adapterManifest(),
          event.metadata());
    }

    public static Entry of(long offset, String persistenceId, StateRecord state) {
      return new Entry(
          offset,
          persistenceId,
          state.revision(),
          state.timestamp(),
          state.payload(),
          "",
          Optional.empty());
    }

    /** An estimate of its size on the heap. */
    public int bytes() {
      return ENTRY_OVERHEAD_BYTES
          + persistenceId.length()
          + adapterManifest.length()
          + sizeOf(payload)
          + sizeOf(metadata);
    }

    private static int sizeOf(Optional<Payload> payload) {
      return payload.map(present -> present.manifest().length() + present.bytes().size()).orElse(0);
    }
  }
}
