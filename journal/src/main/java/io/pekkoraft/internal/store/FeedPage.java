package io.pekkoraft.internal.store;

import java.util.List;
import java.util.Optional;

/**
 * One page of consecutive entries of a {@link Feed}, as read from one event group (a Raft group
 * that stores the entities of some of Pekko's slices). A feed is the sequence of entries that one
 * query reads, ordered by offset (the position of a write in the order of all writes). A page is
 * the result of an {@link EventRequest.Fetch}.
 *
 * @param readTo the offset up to which the feed has been read, and after which the next page
 *     starts. The group has no entry that the request selects between the end of {@code entries}
 *     and this offset
 * @param end the offset of the group's last write at the time when the page was read
 * @param nextBytes the size of the next entry if the page ends because that entry has too many
 *     bytes to fit, and otherwise 0
 * @param hasGap true if an event that the reader needs may have been deleted and physically
 *     removed, so that the reader would miss it. Only events of the feed after the start of this
 *     page count. The event may belong to this page or to a later page. The flag is always false
 *     unless {@link EventRequest.Fetch#isForProjection} is true
 */
public record FeedPage(List<Entry> entries, long readTo, long end, int nextBytes, boolean hasGap) {
  /**
   * The usual maximum size of a page, in bytes. An entry that is larger is returned only if the
   * request explicitly allows enough bytes for it.
   */
  public static final int MAX_BYTES = 256 << 10;

  /**
   * The estimated heap size of the objects that make up one entry, in bytes, not counting its
   * strings and payload bytes.
   */
  public static final int ENTRY_OVERHEAD_BYTES = 320;

  /**
   * One entry of a feed: an event, the latest change of a durable state, or a persistence id.
   *
   * @param number the sequence number of the event, the revision of the durable state, or 0 for an
   *     entry that only lists a persistence id
   * @param payload the serialized event or state. It is empty for a deleted state, and for an entry
   *     that only lists a persistence id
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

    /** Returns the estimated size of this entry on the heap, in bytes. */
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
