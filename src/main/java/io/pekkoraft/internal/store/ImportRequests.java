package io.pekkoraft.internal.store;

import io.pekkoraft.internal.store.EventRequest.ImportWrite;
import java.util.List;

/**
 * The requests with which a migration stores what no request of an application can. Each may be
 * repeated.
 */
public final class ImportRequests {
  private ImportRequests() {}

  /** The offsets above {@code after}, up to {@code to}. */
  public record OffsetRange(long after, long to) {}

  /**
   * Lets a slice continue the order of the store that an export comes from. It must precede the
   * events and states that keep their offsets from there.
   *
   * @param lastOffset of that store. Queries may resume from offsets up to it, and all later writes
   *     get higher ones, whatever the clocks say
   * @param deletionMarks of this slice; they are added
   * @param refusedOffsets of this slice, which that store has refused, as it had lost their writes
   * @param gapSet identifies all gaps of the slice, which may need several requests. Those of
   *     another set, as of an earlier import, no longer count
   * @param gaps offsets that this slice has never had in the exported history; they don't overlap
   */
  public record ImportSlice(
      int slice,
      long lastOffset,
      List<DeletionMark> deletionMarks,
      List<Long> refusedOffsets,
      int gapSet,
      List<OffsetRange> gaps)
      implements ImportWrite {
    /** No application has such an id. It only lets the requests of a slice run one at a time. */
    @Override
    public String persistenceId() {
      return "@:slice/" + slice;
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.importSlice(this);
    }
  }

  /**
   * Sets the numbers of an id that has no data yet. Its highest sequence number becomes {@code
   * deletedTo}.
   *
   * @param deletedTo the events up to this number are deleted
   * @param erasedAt the number that the last deletion of the whole entity has used up, or 0
   * @param firstOffset at which queries list the id; 0 for that of the next event
   * @param exists false for a tombstone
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

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.importHead(this);
    }
  }
}
