package io.pekkoraft.admin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * The status of a projection that keeps its offsets in the event store, as one node sees it.
 *
 * <p>A projection consists of <em>instances</em>, one for each {@code ProjectionId}. It may fill a
 * <em>view</em>, which is a read model whose tables are stored in the event store. A
 * <em>rebuild</em> processes all events again. The rebuild of a view writes new rows while readers
 * are still served the old rows. The offsets and the view of a projection are stored in one of the
 * event store's Raft groups, which is called the projection's group below.
 *
 * <p>A projection <em>skips</em> an event if it is told to continue without processing the event,
 * for example after its handler has failed. The event store keeps a list of the skipped events. A
 * projection <em>misses</em> an event if it does not process the event and that list has no record
 * of it (see {@link Gap}). An instance that is no longer needed can be <em>retired</em>, for
 * example with the command {@code pekko-raft ctl retire}.
 *
 * @param state the instance state that needs the most attention, that is, the state declared last
 *     in {@link State} among the states of all instances
 * @param view the size of the projection's view, or empty if the projection has no view, no
 *     instance has started to fill the view yet, or the projection's group does not respond
 * @param instances one entry for each key of the projection's {@code ProjectionId}s, sorted by key.
 *     The list normally omits instances that have been retired, or whose slices other instances
 *     have taken over. Slices that no instance reads are listed at the end, with keys such as
 *     {@code uncovered:Order:512-1023} and normally with the state {@code STOPPED}
 * @param skipped the number of events that the projection has skipped since it was created or
 *     rebuilt. Setting an offset manually counts as one skip, and so does starting an instance of a
 *     view at an initial offset
 * @param partitionOffsets the entries of Pekko's {@code MergeableOffset}, which holds one offset
 *     for each partition of a source such as a Kafka topic. All instances share these entries
 * @param rebuild the rebuild of the view, if one is in progress. The other components of this
 *     record describe the rows that are served to readers, except that {@code state} and {@code
 *     heldBack} also cover the rebuild. While the old rows are {@linkplain Rebuild#frozen frozen},
 *     {@code instances} also shows the states and failures of the rebuild's instances
 * @param gap whether the projection has missed events. For a view, this refers to the rows that are
 *     served to readers
 * @param heldBack the deleted events that are retained because this projection has not processed
 *     them, or empty if no such events are known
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

  /**
   * Returns true if the projection is known to have a {@linkplain Gap gap}, which normally means
   * that it has missed events. An event on its list of skipped events does not count as missed.
   */
  public boolean isIncomplete() {
    return gap == Gap.ACCEPTED || gap == Gap.MISSED;
  }

  /**
   * Indicates whether a projection has a gap, that is, whether it has missed events of its source.
   * A gap is normally reported until the projection has been rebuilt without a gap.
   */
  public enum Gap {
    NONE,
    /**
     * It is unknown whether the projection has a gap, because a Raft group of the event store does
     * not respond, or because the event store has no record of the projection yet.
     */
    UNKNOWN,
    /**
     * The projection has a gap that the application or an operator has accepted. This is the case
     * in these situations:
     *
     * <ul>
     *   <li>The projection was allowed to start reading a source without some of the source's
     *       events, typically because those events had already been deleted. {@code
     *       RaftProjection.acceptingGap} and {@code pekko-raft ctl rebuild --force} allow this.
     *   <li>An operator has accepted missed events with {@code pekko-raft ctl accept-gap}.
     *   <li>The projection fills a view, and the view may lack events because the offset was moved.
     *       Either the offset was set manually, or the application chose where the projection
     *       starts, with {@code RaftProjection.withInitialOffset}.
     *   <li>The projection fills a view, and the view lacks events that a retired instance has left
     *       unprocessed.
     * </ul>
     */
    ACCEPTED,
    /**
     * The projection has or may have a gap that nobody has accepted. For example, events were
     * removed before the projection had processed them, its source delivered events out of order,
     * or the projection has skipped more events than its list of skipped events can hold.
     */
    MISSED
  }

  /**
   * Describes the events that have been deleted but are retained on the disks ("held back") until a
   * projection has processed them. Unless a node has just started, events are retained for at most
   * half of {@code pekko-raft.event-store.erase-within}, the time within which deleted data must be
   * removed from the disks. The other half is reserved for rewriting the files that contain the
   * data. Each Raft group of the event store counts its retained events about once a second, and
   * less often if there are many.
   *
   * @param events the estimated number of retained events. If a deleted event of an entity is
   *     retained, the count also includes that entity's later deleted events
   * @param since the time of the oldest deletion whose events are retained
   */
  public record HeldBack(long events, Instant since) {}

  /**
   * The state of a projection instance. The states are declared in increasing order of the
   * attention that they need from an operator.
   */
  public enum State {
    RUNNING,
    /**
     * The instance is waiting because another instance still reads some or all of its slices. This
     * is normal for a while after the number of instances has changed.
     */
    WAITING,
    /**
     * An operator or the application has paused the instance, for example with {@code
     * ProjectionManagement}.
     */
    PAUSED,
    /**
     * The state is unknown, because the Raft group that stores the projection, or a node that may
     * be running the instance, does not respond. The state can also be unknown while the event
     * store has no record of the projection yet.
     */
    UNKNOWN,
    /** The instance has failed since it last made progress, and is retrying. */
    FAILING,
    /**
     * No node is running the instance, the instance has used up its restarts or cannot start
     * because it is misconfigured, or its source has completed.
     */
    STOPPED
  }

  /**
   * The status of one projection instance, which is the part of a projection that has one {@code
   * ProjectionId}.
   *
   * @param nodes the names of the nodes that have started the instance. There is more than one node
   *     only while the instance moves between nodes, or if it was started twice by mistake
   * @param offset the instance's stored offset as text, or empty if the instance has not stored an
   *     offset of its own
   * @param lagMillis the age, in milliseconds, of the oldest event in the instance's source that
   *     comes after the stored offset. The lag is 0 only if there is no such event, and empty if it
   *     is unknown, for example before the instance first starts. For a source outside this event
   *     store, the lag is the age of the oldest envelope that the instance has received and not
   *     completed. That age is reported as at least 1, so that 0 always means that nothing is
   *     waiting
   * @param failuresInARow the number of consecutive failures. The count is reset, for example, when
   *     the instance makes progress or has been idle for about a minute
   * @param lastFailure the most recent failure of the instance. The failure is forgotten when the
   *     instance leaves its node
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
   * The status of a rebuild of a view. A rebuild processes all events again and writes new rows
   * beside the old rows. Readers switch to the new rows when the rebuild has caught up.
   *
   * @param progress the size of the new rows, and the offsets, lags and failures of the instances
   *     that write them
   * @param waitsFor a human-readable description of what must happen before the switch, apart from
   *     catching up
   * @param frozen true if events are currently not applied to the old rows. The old rows are
   *     normally frozen for at most a few seconds before the switch, so that the rebuild can catch
   *     up. They are frozen for the whole rebuild if the view's source is not this event store.
   *     With Kafka, for example, the instances for the old and the new rows would otherwise share
   *     one consumer group, and each side would receive only some of the records
   * @param abandonedSwitches the number of times that the old rows were frozen and then unfrozen
   *     again because the rebuild did not catch up
   */
  public record Rebuild(
      ProjectionStatus progress,
      Optional<String> waitsFor,
      boolean frozen,
      int abandonedSwitches) {}

  /**
   * A failure of a projection instance, such as an exception in its handler, in its source or in
   * the event store.
   *
   * @param text a description of the exception. The text may contain personal data, so it is empty
   *     in the response to {@code GET /raft/projections}, which requires no authorization
   * @param offset the offset of the envelope on which the handler failed, or of the event that
   *     cannot be deserialized. If the handler processes a group of envelopes, this is the offset
   *     of the first envelope. The offset is empty for other failures, and in the response to
   *     {@code GET /raft/projections}
   */
  public record Failure(Instant time, Optional<String> text, Optional<String> offset) {}

  /**
   * The size of a view (the read model that a projection fills), and the state of its indexes.
   *
   * @param bytes the size of the view's rows and index entries on one replica, before compression
   * @param incompleteIndexes the indexes that cannot be queried yet, because they are still being
   *     filled or have failed
   * @param failedIndexes the subset of {@code incompleteIndexes} whose value cannot be computed for
   *     some rows. Such an index cannot be queried until a release of the application corrects it,
   *     or until those rows are changed or deleted
   * @param tables the tables of the view, sorted by name. A table that the application no longer
   *     declares keeps its rows until the view is rebuilt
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
   * @param name the name of the table, or the empty string for the unnamed table
   * @param keyType the types of the parts of the table's keys, such as {@code text+number}
   * @param lacksEvents true if the table has missed events, because they were processed by a
   *     release of the application that does not declare the table. That can happen before the
   *     table is added or after it is removed
   */
  public record TableSize(
      String name, String keyType, long rows, long bytes, boolean lacksEvents) {}

  /**
   * The status of all projections, sorted by name.
   *
   * @param silentGroups the Raft groups of the event store that have not responded. The projections
   *     that they store may be missing from the list
   * @param silentNodes the nodes that have not reported which projection instances they run. The
   *     list also contains a placeholder if the members of the cluster are not known yet
   */
  public record Listing(
      List<ProjectionStatus> projections, List<String> silentGroups, List<String> silentNodes) {}
}
