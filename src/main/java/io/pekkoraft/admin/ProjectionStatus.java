package io.pekkoraft.admin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * A projection that keeps its offsets in the event store, as one node sees it.
 *
 * @param state of its instances' states, the one that {@link State} declares last
 * @param view empty if it has none, or if its group does not answer
 * @param instances one for each key of its {@code ProjectionId}s, sorted by key, apart from those
 *     that are retired, or whose slices others have taken over. Slices that no instance reads
 *     follow, as stopped instances with keys such as {@code uncovered:Order:512-1023}
 * @param skipped how many events it has skipped since it was created or rebuilt. An offset that was
 *     set by hand counts as one
 * @param partitionOffsets the entries of a {@code MergeableOffset}, which all instances share
 * @param rebuild the rebuild of its view that is in progress. The other components describe the
 *     rows that readers get, but {@code state} also counts the instances of the rebuild
 * @param gap whether it lacks events. For a view, this concerns the rows that readers get
 * @param heldBack the deleted events that wait for it; empty if there are none
 */
@ApiMayChange
public record ProjectionStatus(
    String name,
    State state,
    Optional<ViewSize> view,
    List<Instance> instances,
    long skipped,
    SortedMap<String, String> partitionOffsets,
    Optional<Rebuild> rebuild,
    Gap gap,
    Optional<HeldBack> heldBack) {

  /** Whether it lacks events, other than those on its list of skipped ones. */
  public boolean isIncomplete() {
    return gap == Gap.ACCEPTED || gap == Gap.MISSED;
  }

  /** Whether a projection lacks events. A gap stays until a rebuild that has none. */
  public enum Gap {
    NONE,
    /** A group does not answer. */
    UNKNOWN,
    /**
     * It has begun behind a deletion with consent, or an operator has moved a view's offset. Or a
     * retired instance of a view has not processed all events of its source.
     */
    ACCEPTED,
    /** Events were removed before it had processed them, or it has skipped too many to list. */
    MISSED
  }

  /**
   * Events that are deleted, but stay on the disks until a projection has processed them, for at
   * most half of {@code pekko-raft.event-store.erase-within}. Each group counts them about once a
   * second, and less often if they are many.
   *
   * @param events also the later deleted events of the same entities
   * @param since the time of the oldest of these deletions
   */
  public record HeldBack(long events, Instant since) {}

  /** What an instance does. A later state needs more attention. */
  public enum State {
    RUNNING,
    /**
     * Another instance still reads some or all of its slices. That is normal for a while when their
     * number changes.
     */
    WAITING,
    /** An operator or {@code ProjectionManagement} has paused it. */
    PAUSED,
    /** Its group does not answer, or a node that may run it. */
    UNKNOWN,
    /** It has failed since it last made progress, and tries again. */
    FAILING,
    /** No node runs it, it has used up its restarts, or its source has completed. */
    STOPPED
  }

  /**
   * The part of a projection that has one {@code ProjectionId}.
   *
   * @param nodes the names of the nodes that have started it; more than one only during a move or
   *     by mistake
   * @param offset the stored one, as text; empty before the first
   * @param lagMillis the age of the oldest event of its source behind its stored offset. It is 0
   *     only if there is none, and empty if that is unknown, as before its first start. For a
   *     source outside of this store, it is the age of the oldest envelope that it has received and
   *     not committed, and never 0
   * @param failuresInARow since it last made progress
   * @param lastFailure is forgotten when the instance leaves its node
   */
  public record Instance(
      String key,
      State state,
      List<String> nodes,
      Optional<String> offset,
      Optional<Long> lagMillis,
      int failuresInARow,
      Optional<Failure> lastFailure) {}

  /**
   * The new rows of a view, to which its readers switch when they have caught up.
   *
   * @param progress their size, and the offsets, lags and failures of the instances that fill them
   * @param waitsFor what must happen before the switch, apart from catching up; for a person to
   *     read
   * @param frozen whether the old rows take no events. That lasts a few seconds at most before a
   *     switch, but for the whole rebuild if the view's source is not this store
   * @param abandonedSwitches how often the old rows were frozen and then took events again, because
   *     the rebuild did not catch up
   */
  public record Rebuild(
      ProjectionStatus progress,
      Optional<String> waitsFor,
      boolean frozen,
      int abandonedSwitches) {}

  /**
   * An exception of a handler, a source or the store.
   *
   * @param text may have personal data, so it is empty in a response that needs no admin token
   * @param offset of the envelope on which the handler has failed, or of the event that can't be
   *     deserialized; for a group, that of its first envelope. It is empty after other failures,
   *     and in a response that needs no admin token
   */
  public record Failure(Instant time, Optional<String> text, Optional<String> offset) {}

  /**
   * The size of a view.
   *
   * @param bytes of its rows and index entries on one replica, before compression
   * @param incompleteIndexes the indexes that are still being filled, and answer no query yet
   * @param failedIndexes those of {@code incompleteIndexes} whose value can't be computed for some
   *     rows. They answer no query until a release corrects them, or those rows are changed or
   *     deleted
   * @param tables sorted by their names. One that the application no longer declares keeps its rows
   *     until a rebuild
   */
  public record ViewSize(
      long rows,
      long bytes,
      List<String> incompleteIndexes,
      List<String> failedIndexes,
      List<TableSize> tables) {}

  /**
   * The size of one table of a view.
   *
   * @param name empty for the unnamed table
   * @param keyType the types of the parts of its keys, such as {@code text+number}
   * @param lacksEvents whether a release that does not declare it has processed events, before it
   *     was added or after it was removed
   */
  public record TableSize(
      String name, String keyType, long rows, long bytes, boolean lacksEvents) {}

  /**
   * All projections, sorted by name.
   *
   * @param silentGroups the groups that have not answered, whose projections may be missing
   * @param silentNodes the nodes that have not said which instances they run
   */
  public record Listing(
      List<ProjectionStatus> projections, List<String> silentGroups, List<String> silentNodes) {}
}
