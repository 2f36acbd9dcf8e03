package io.pekkoraft.internal.store;

import io.pekkoraft.internal.store.EventRequest.ImportWrite;
import java.util.List;

/**
 * The requests that only the migration tool sends when it copies data into the event store. They
 * store information from the source that no request of an application can set, such as the sequence
 * numbers of events that were already deleted. Each request is idempotent, so it can safely be
 * retried.
 */
public final class ImportRequests {
  private ImportRequests() {}

  /** The range of offsets from {@code after} (exclusive) to {@code to} (inclusive). */
  public record OffsetRange(long after, long to) {}

  /**
   * A request that lets one slice continue the offset history of the <em>source store</em>, the
   * event store from which an export was taken. An offset is the position of a write in the order
   * of all writes to the event store. It is derived from the clock, and also encodes the slice of
   * the write. After this request, queries and projections can resume from the offsets that they
   * had reached in the source store. The request must be sent before any event or durable state
   * that keeps its offset from the source store, because the store rejects an imported offset that
   * is ahead of its own offsets.
   *
   * <p>A restore from a backup discards the latest writes, which a query may already have read.
   * Such a query must not resume. {@code gaps} and {@code refusedOffsets} let this store reject it,
   * as the source store would have.
   *
   * @param lastOffset the last offset of the source store. Queries may resume from offsets up to
   *     this value. All later writes are assigned higher offsets, even if this store's clock is
   *     behind
   * @param deletionMarks the {@link DeletionMark}s of this slice, from which a projection learns
   *     that events were deleted before it read them. They are added to the existing marks
   * @param refusedOffsets single offsets of this slice from which the source store has already
   *     refused to resume a query. They may lie outside the {@code gaps}. This store refuses them
   *     as well
   * @param gapSet a number that identifies the complete list of {@code gaps} of this slice, because
   *     that list may be spread over several requests. Gaps that were stored with a different
   *     number, for example by an earlier import, no longer apply
   * @param gaps ranges of offsets that the history of this slice has jumped over, for example at a
   *     restore or a change of leader. A query that resumes from an offset of this slice in such a
   *     range is rejected. The ranges do not overlap
   */
  public record ImportSlice(
      int slice,
      long lastOffset,
      List<DeletionMark> deletionMarks,
      List<Long> refusedOffsets,
      int gapSet,
      List<OffsetRange> gaps)
      implements ImportWrite {
    /**
     * Returns a reserved persistence id that no application can use. Its only purpose is to make
     * the requests for one slice run one at a time.
     */
    @Override
    public String persistenceId() {
      return "@:slice/" + slice;
    }
  }

  /**
   * A request that sets the head record (the sequence numbers) of a persistence id that has no data
   * yet. The highest sequence number of the id becomes {@code deletedTo}.
   *
   * @param deletedTo the sequence number up to which the events are deleted
   * @param erasedAt the sequence number of the last deletion of the whole entity, or 0. Like an
   *     event, such a deletion uses up one sequence number
   * @param firstOffset the offset at which queries for persistence ids list this id, or 0 to use
   *     the offset of the id's next event
   * @param exists false if the id has only a tombstone, which remains after the deletion of a whole
   *     entity
   */
  public record ImportHead(
      String persistenceId, long deletedTo, long erasedAt, long firstOffset, boolean exists)
      implements ImportWrite {
    public ImportHead {
      if (erasedAt < 0 || erasedAt > deletedTo) {
        throw new IllegalArgumentException("erasedAt must be between 0 and deletedTo.");
      } else if (firstOffset != 0) {
        Offsets.requireImportable(firstOffset, persistenceId);
      }
    }
  }
}
