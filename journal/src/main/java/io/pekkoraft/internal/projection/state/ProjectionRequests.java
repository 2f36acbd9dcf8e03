package io.pekkoraft.internal.projection.state;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.ProjectionState.Pause;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.ViewState.Indexes;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.store.EventRequest.Load;
import io.pekkoraft.internal.store.EventRequest.ProjectionRead;
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
import io.pekkoraft.internal.store.EventRequest.ProjectionWrite;
import io.pekkoraft.internal.store.EventRequest.WaitingRead;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SourceBacklog.Waiting;
import io.pekkoraft.internal.store.WaitRequests.InstanceOffset;
import io.pekkoraft.internal.store.WaitRequests.Obstacle;
import io.pekkoraft.internal.store.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.Done;

/**
 * The requests with which projection instances, readers of views and operators access projections
 * in the event store. {@link ProjectionState} describes the stored data.
 *
 * <p>Clients retry requests, so a request may arrive twice or late. Writes therefore normally
 * identify the state on which they are based, such as a build number or the revision of an offset,
 * and have no effect if that state has changed.
 *
 * <p>A new kind of {@link Write} needs a case in {@code ProjectionRules}, and a new kind of {@link
 * Read} needs a method in {@link ProjectionReadHandler}. The compiler checks both. Every kind of
 * request also needs a serialization format in {@code ProjectionRequestFormat}, and {@code
 * RequestFormatTest} fails until that format exists.
 *
 * <p>The comments in this class use these terms:
 *
 * <ul>
 *   <li>A <em>view</em> is a set of tables in the store that the projection of the same name fills.
 *   <li>A <em>rebuild</em> makes a projection process all events again.
 *   <li>A <em>build</em> is the offsets and rows of a projection since it was created or since a
 *       rebuild started. Readers see the <em>served</em> build. A build is <em>discarded</em> when
 *       another build replaces it, when an operator <em>drops</em> (removes) the projection, or
 *       when the rebuild that fills it is canceled.
 *   <li>An <em>instance</em> is the part of a projection that has one {@code ProjectionId}, and a
 *       <em>run</em> of an instance lasts from one start to the next restart. A <em>source</em> of
 *       an instance is a {@link Feed} that the instance reads, such as a tag or a slice range of an
 *       entity type.
 *   <li>The <em>revision</em> of a stored offset or row is a number that increases whenever a
 *       {@link Commit} writes that offset or row.
 *   <li>A <em>release</em> is one deployed version of the application.
 *   <li>An <em>event group</em> is one of the Raft groups of the event store.
 *   <li>A build normally has a <em>gap</em> if deleted events were physically removed before it had
 *       read them.
 * </ul>
 */
public final class ProjectionRequests {

  /**
   * A placeholder for a build number that selects whichever build is served when the store
   * processes the request.
   */
  public static final long SERVED = -1;

  private ProjectionRequests() {}

  /** A request that changes one projection. */
  public sealed interface Write<R> extends ProjectionWrite<R> {
    /**
     * Returns the number of the build whose state the store loads in order to process the request.
     * The default is the served build. This is not always the build that the request changes. For
     * example, {@link RecordGap} may change a build that does not exist yet. It keeps the default,
     * and names the build to change in its own {@code buildNumber}.
     */
    default long inBuild() {
      return SERVED;
    }
  }

  /** A request that reads one projection. */
  public sealed interface Read<R> extends ProjectionRead<R> {
    /**
     * Returns the number of the build to read. The default is the served build, which is normally
     * also read if the requested build has been discarded.
     */
    default long inBuild() {
      return SERVED;
    }

    /** Calls the method of {@code handler} for the kind of this request. */
    R answerBy(ProjectionReadHandler handler);
  }

  /**
   * Registers an instance with its sources, and with the tables and indexes of its view. The
   * request can fail with a {@link SequenceConflict}, for example if the store detects that the
   * instance could make the view miss or repeat events.
   *
   * @param buildNumber the build in which the instance runs. The request does nothing if that build
   *     has been discarded
   * @param key the key of the instance's {@code ProjectionId}
   * @param indexes the sorted ids of the view's indexes, or an empty {@code Optional} if the
   *     projection has no view
   * @param sources the tags or slice ranges that the instance reads. If empty, the previously
   *     recorded sources are kept
   * @param tables the tables that the view declares. Only their names and key types are used
   * @param checkedTo the offset of the instance when its run started. It matters only if {@code
   *     sources} adds an entity type to an existing instance. The instance will not read the events
   *     of that type up to its current offset. The caller has normally checked that leaving them
   *     out is acceptable up to {@code checkedTo}, for example because there are none. The store
   *     rejects the request if another run has since advanced the offset beyond {@code checkedTo}
   */
  public record Register(
      String name,
      @JsonProperty("generation") long buildNumber,
      String key,
      Optional<List<String>> indexes,
      List<Feed> sources,
      Release release,
      List<ViewState.Table> tables,
      long checkedTo)
      implements Write<Registration> {

    public Register(
        String name,
        long buildNumber,
        String key,
        Optional<List<String>> indexes,
        List<Feed> sources,
        Release release,
        List<ViewState.Table> tables) {
      this(name, buildNumber, key, indexes, sources, release, tables, Long.MAX_VALUE);
    }

    public Register(
        String name,
        long buildNumber,
        String key,
        Optional<List<String>> indexes,
        List<Feed> sources) {
      this(name, buildNumber, key, indexes, sources, Release.NONE, List.of());
    }

    @Override
    public long inBuild() {
      return buildNumber;
    }
  }

  /**
   * Claims the slices of the sources that an instance has registered. Slices move between instances
   * when the number of instances changes (see {@link SliceHandover}). An instance repeats this
   * request while other instances still own slices that it wants. An instance that owns such slices
   * sends the request too, to show that it is still alive and so keep them. The request does
   * nothing if the build has been discarded.
   */
  public record ClaimSlices(String name, @JsonProperty("generation") long buildNumber, String key)
      implements Write<Done> {
    @Override
    public long inBuild() {
      return buildNumber;
    }
  }

  /**
   * Retires an instance of the served build, that is, records an operator's declaration that the
   * application no longer starts the instance. The request does nothing during a rebuild. The
   * result is true if the instance is retired afterwards.
   *
   * <p>The store normally retains deleted events until an instance has processed them, but does not
   * do so for a retired instance. There is one exception. If other instances still read other
   * slices of the same entity type, the projection still needs that type. The deleted events that
   * the retired instance has not processed are then still retained.
   *
   * @param basedOn the expected revision of the instance's offset. The request does nothing if the
   *     stored revision differs
   */
  public record RetireInstance(
      String name, @JsonProperty("generation") long buildNumber, String key, long basedOn)
      implements Write<Boolean> {}

  /**
   * The response to {@link Register}.
   *
   * @param run a unique number that identifies the registered run, or 0 if the build has been
   *     discarded
   * @param maxBytes the maximum size of a commit that fits in one Raft command
   */
  public record Registration(long run, int maxBytes) {}

  /**
   * Changes offsets and rows atomically, provided that the offsets and rows that the caller has
   * read are unchanged.
   *
   * @param offsets the new offsets. The revision of each must be one higher than the stored
   *     revision, or be {@link #ANY_REVISION}
   * @param transaction the reads and changes of rows, or empty if the commit does not concern rows
   * @param skips the records to add to the projection's list of skipped envelopes. Each record
   *     normally describes an envelope that the new offsets move past, although the projection has
   *     not processed it
   */
  public record Commit(
      String name,
      @JsonProperty("generation") long buildNumber,
      List<StoredOffset> offsets,
      Optional<Transaction> transaction,
      List<SkipRecord> skips)
      implements Write<Outcome> {
    public static final long ANY_REVISION = -1;

    public Commit(
        String name,
        long buildNumber,
        List<StoredOffset> offsets,
        Optional<Transaction> transaction) {
      this(name, buildNumber, offsets, transaction, List.of());
    }

    @Override
    public long inBuild() {
      return buildNumber;
    }

    public List<RowChange> changes() {
      return transaction.map(Transaction::changes).orElse(List.of());
    }

    @Override
    public long payloadBytes() {
      return transaction.map(Transaction::bytes).orElse(0L);
    }

    @Override
    public boolean addsData() {
      return changes().stream().anyMatch(change -> change.value().isPresent());
    }

    /**
     * Returns the instance offsets of type {@code Sequence} that this commit advances. The store
     * then checks again only the {@link AwaitView} requests that are waiting for one of these
     * offsets.
     *
     * <p>An empty {@code Optional} makes the store check all waiting requests of the projection
     * again. It is returned in two cases:
     *
     * <ul>
     *   <li>An operator or the application sets an offset, which is marked by the run number 0. The
     *       offset may move backward, so that processed events count as unprocessed again.
     *   <li>The commit may be the first or second write of an offset, because the offset's revision
     *       is 1, 2 or {@link #ANY_REVISION}. Such a write can show that the projection reads from
     *       an external system such as Kafka, in which case waiting is pointless. See {@link
     *       WaitGoal#hasForeignSource}.
     * </ul>
     */
    @Override
    public Optional<List<InstanceOffset>> movedOffsets() {
      var moved = new ArrayList<InstanceOffset>();
      for (var offset : offsets) {
        if (offset.run() == 0 || offset.revision() <= 2) {
          return Optional.empty();
        } else if (!offset.isOfPartition()) {
          SourcePositions.numberOf(offset)
              .ifPresent(it -> moved.add(new InstanceOffset(buildNumber, offset.key(), it)));
        }
      }
      return Optional.of(moved);
    }
  }

  /**
   * The part of a {@link Commit} that concerns the rows of a view: the reads that the store must
   * validate, and the changes to apply.
   *
   * @param instance the key of the committing instance, or empty for an operator or an import. The
   *     store rejects the changes if this instance is paused
   * @param indexes the ids of the view's indexes for which the caller has computed the {@link
   *     RowChange#indexKeys index keys} of the changed rows
   * @param changes the changed rows, with at most one change per key
   * @param reservation a request for the right to commit next, so that a run whose commits keep
   *     conflicting with those of other runs does not starve. The store records the reservation
   *     only if this commit has a conflict and the reservation's duration is not 0
   * @param version the version of the view in the application release that made the changes
   * @param tables the names of the tables that this release declares, or empty for an operator or
   *     an import
   */
  public record Transaction(
      Optional<String> instance,
      List<String> indexes,
      List<RowRead> reads,
      List<RangeRead> ranges,
      List<RowChange> changes,
      Reservation reservation,
      int version,
      List<String> tables) {

    public Transaction(
        Optional<String> instance,
        List<String> indexes,
        List<RowRead> reads,
        List<RangeRead> ranges,
        List<RowChange> changes,
        Reservation reservation,
        int version) {
      this(instance, indexes, reads, ranges, changes, reservation, version, List.of());
    }

    public Transaction(
        Optional<String> instance,
        List<String> indexes,
        List<RowRead> reads,
        List<RowChange> changes,
        Reservation reservation) {
      this(instance, indexes, reads, List.of(), changes, reservation, Release.NONE.version());
    }

    long bytes() {
      return reads.stream().mapToLong(read -> RowRead.bytesOf(read.key())).sum()
          + ranges.stream().mapToLong(RangeRead::bytes).sum()
          + changes.stream().mapToLong(RowChange::bytes).sum();
    }
  }

  /**
   * A row that a transaction has read by its key. The commit has a conflict if the row's revision
   * has changed since.
   *
   * @param revision the revision that was read, or 0 if the row did not exist
   * @param rowBytes the number of bytes that the row contributes to the size of its view, excluding
   *     index entries. If the commit changes the row, this value can save the store from reading
   *     the row again to update the size
   */
  public record RowRead(String key, long revision, int rowBytes) {
    public static RowRead of(Row row) {
      var bytes =
          row.value().isEmpty() ? 0 : new RowChange(row.key(), row.value(), List.of()).bytes();
      return new RowRead(row.key(), row.revision(), bytes);
    }

    /** Returns the approximate number of bytes that a read of the given key adds to a request. */
    public static int bytesOf(String key) {
      return key.length() + 24;
    }
  }

  /**
   * A summary of one page of a query that a handler has read, with which the store checks at commit
   * time that the page is unchanged.
   *
   * <p>A row that a commit adds to the page or changes in it has a higher revision than all rows
   * that were read. If rows are only removed from the page, the count decreases. So the count and
   * the highest revision are enough to detect any change that a commit has made.
   *
   * @param end the position at which the next page starts, or empty for the last page
   * @param count the number of rows in the page
   * @param newest the highest revision of the rows in the page, or 0 if the page is empty
   */
  public record RangeRead(RowRange range, Optional<Bytes> end, long count, long newest) {
    public static RangeRead of(RowRange range, RowPage page) {
      var newest = page.rows().stream().mapToLong(Row::revision).max().orElse(0);
      return new RangeRead(range, page.next(), page.count(), newest);
    }

    /** Returns the approximate number of bytes that this read adds to a request. */
    public int bytes() {
      return 3 * (range.from().size() + range.to().size()) + 32;
    }
  }

  /**
   * The write or deletion of one row.
   *
   * @param key the stored key of the row. See {@link RowKeys}
   * @param value the serialized row, or empty to delete the row
   * @param indexKeys the row's index keys. Each normally consists of the id of an index and a value
   *     of the row in that index
   */
  public record RowChange(String key, Optional<Payload> value, List<Bytes> indexKeys) {
    /**
     * Returns the approximate number of bytes that the row and its index entries add to a write
     * batch.
     */
    public int bytes() {
      var keyBytes = key.length() + 40;
      var bytes = keyBytes;
      if (value.isPresent()) {
        bytes += value.get().manifest().length() + value.get().bytes().size();
      }
      for (var indexKey : indexKeys) {
        bytes += 2 * (keyBytes + indexKey.size());
      }
      return bytes;
    }
  }

  /**
   * The result of a commit. For every value except {@code COMMITTED}, the stored offsets and rows
   * are unchanged.
   */
  public enum Outcome {
    COMMITTED,
    /**
     * A row or a range of rows has changed since the transaction read it, or an index that the
     * transaction has read is no longer complete.
     */
    CONFLICT,
    /** Another run holds a {@link Reservation}, which lets that run commit first. */
    BLOCKED,
    TOO_LARGE,
    /**
     * One of the offsets has changed since the caller read it, for example because another run or
     * an operator has written it.
     */
    OFFSET_MOVED,
    /**
     * An application release with a higher version of the view has written one of the rows that the
     * transaction reads or changes.
     */
    NEWER_ROW,
    /**
     * The state of the instance or of the build prevents the commit. The instance may have been
     * paused or {@linkplain RetireInstance retired}, or its set of slices may have changed. The
     * build may have been discarded (for example by a rebuild or a drop), or {@linkplain
     * ChangeRebuild.Step#FREEZE frozen} for a rebuild.
     */
    INTERRUPTED
  }

  /**
   * Performs one step of a backfill, which adds the existing rows of a view to new indexes. The
   * request replaces the index entries of the given rows until it reaches a size limit, and skips
   * any row that has been written since it was read. The result is false if the step was not
   * applied, for example because {@code basedOn} is outdated or the build has been discarded.
   *
   * @param basedOn the value of {@link Indexes#changedAt} that the caller has read
   * @param next the key at which the backfill continues, or empty after the last row
   */
  public record Backfill(
      String name,
      @JsonProperty("generation") long buildNumber,
      long basedOn,
      List<IndexedRow> rows,
      Optional<Bytes> next)
      implements Write<Boolean> {
    @Override
    public long inBuild() {
      return buildNumber;
    }

    @Override
    public long payloadBytes() {
      return rows.stream()
          .mapToLong(row -> new RowChange(row.key(), Optional.empty(), row.indexKeys()).bytes())
          .sum();
    }

    @Override
    public boolean addsData() {
      return true;
    }

    @Override
    public Optional<List<InstanceOffset>> movedOffsets() {
      return Optional.of(List.of());
    }
  }

  public record IndexedRow(String key, long revision, List<Bytes> indexKeys) {}

  /**
   * Pauses or resumes one instance, or all instances. The result is true if they are paused
   * afterwards.
   *
   * @param key the key of the instance, or empty for all instances
   * @param basedOn the {@link Pause#at} of the pause state that the caller has read. The request
   *     does nothing if another pause state is now in effect
   */
  public record SetPaused(String name, Optional<String> key, boolean isPaused, long basedOn)
      implements Write<Boolean> {}

  /**
   * Starts, advances or cancels the rebuild of a view. The result is the projection's header
   * afterwards, which names the served build and any rebuild in progress.
   *
   * @param buildNumber the build that the rebuild fills, or {@link Header#nextBuildNumber} to start
   *     a rebuild, which replaces any rebuild in progress. With any other number, the request does
   *     nothing
   * @param thaws the number of {@link Step#THAW} steps of this rebuild so far ({@link
   *     ProjectionState.Rebuild#thaws}), as the caller has read it. If the stored value differs,
   *     {@code FREEZE}, {@code SWITCH} and {@code THAW} do nothing to this rebuild. This guards
   *     against a late request. For example, a {@code SWITCH} that was sent before a thaw is unsafe
   *     after it, because the served build may be ahead of the rebuild again
   */
  public record ChangeRebuild(
      String name, @JsonProperty("generation") long buildNumber, Step step, int thaws)
      implements Write<Header> {

    public ChangeRebuild(String name, long buildNumber, Step step) {
      this(name, buildNumber, step, 0);
    }

    public enum Step {
      BEGIN,
      /**
       * Freezes the served build, so that it commits no further envelopes and the rebuild can catch
       * up with it. A rebuild may also start with this step.
       */
      FREEZE,
      /**
       * Makes the new build the served build. This step does nothing unless the old build is
       * frozen.
       */
      SWITCH,
      CANCEL,
      /** Lets the frozen served build process envelopes again. The rebuild continues. */
      THAW,
      /**
       * Makes the new build the served build at an operator's request, without requiring a freeze.
       */
      FINISH
    }
  }

  /**
   * Lets older application releases overwrite the rows that newer releases have written, until an
   * instance of a newer release starts again. An operator sends this request after rolling back a
   * deployment. Each release declares a version of the view, and each build records the highest
   * version that has started in it. The request resets that record.
   *
   * @param version the highest recorded version, as the caller has read it. A build that has since
   *     recorded a higher version is left unchanged, so that a late request does not affect a newer
   *     deployment
   */
  public record RollBack(String name, int version) implements Write<Done> {}

  /**
   * Discards the served build with all its rows and offsets, and cancels any rebuild in progress.
   *
   * @param buildNumber the build to discard. The request does nothing if this is no longer the
   *     served build
   * @param drops true to drop the projection, false to replace the build with an empty build in
   *     which the projection processes all events again
   */
  public record Clear(String name, @JsonProperty("generation") long buildNumber, boolean drops)
      implements Write<Done> {}

  /**
   * Reads the state of a projection.
   *
   * @param key the key of one instance, or empty to read all instances and offsets. With a key, the
   *     result contains only that instance, its offset, and any offsets of partitions. A projection
   *     can have offsets of partitions if it reads from an external system such as Kafka, and all
   *     its instances share them
   */
  public record ReadProjection(String name, Optional<String> key, boolean mayBeStale)
      implements Read<ProjectionState> {
    @Override
    public ProjectionState answerBy(ProjectionReadHandler handler) {
      return handler.readProjection(this);
    }
  }

  /**
   * Reads the states of all projections that one event group stores.
   *
   * @param slice any slice that belongs to the event group
   */
  public record ListProjections(int slice, boolean mayBeStale)
      implements ProjectionRequest<List<ProjectionState>> {
    @Override
    public Workload workload() {
      return Workload.QUERY;
    }
  }

  /**
   * Lists the names of the projections in one event group that are marked for background work. That
   * work deletes the keys of discarded builds, and finishes applying a commit that needs several
   * Raft commands. The list includes dropped projections.
   *
   * @param slice any slice that belongs to the event group
   */
  public record ListUnswept(int slice) implements ProjectionRequest<List<String>> {
    @Override
    public Workload workload() {
      return Workload.QUERY;
    }
  }

  /**
   * Allows an instance to skip the envelope at the given offset if the instance fails on that
   * envelope again. The result is false if the build has been discarded.
   */
  public record OrderSkip(
      String name, @JsonProperty("inGeneration") long inBuild, String instance, String offset)
      implements Write<Boolean> {}

  /**
   * Reads the stored list of the envelopes that a build has skipped, in no particular order. The
   * result is empty if the build has been discarded.
   */
  public record ReadSkips(String name, @JsonProperty("inGeneration") long inBuild)
      implements Read<List<SkipRecord>>, Load {
    @Override
    public List<SkipRecord> answerBy(ProjectionReadHandler handler) {
      return handler.readSkips(this);
    }
  }

  /**
   * Waits until the served build of a view has reached a {@link WaitGoal}. The leader of the event
   * group that stores the view answers the request, and sees only the data of that group.
   *
   * @param isOnlyGroup true if that event group also stores all events. If false, and the goal is a
   *     {@link WaitGoal.Event}, the caller must already have filled in the offset and the tags of
   *     that event
   * @param entries the view's backlog in all event groups, which the leader cannot search itself if
   *     there are several groups. Each element names a source that has unprocessed events or
   *     durable states, and the offset up to which the view must process that source to reach the
   *     goal. The list is empty unless the caller has just searched the groups
   * @param holdMillis the maximum time for which the leader holds the request. After that time, the
   *     leader replies with the reason why the goal has not been reached
   */
  public record AwaitView(
      String name, WaitGoal goal, boolean isOnlyGroup, List<Waiting> entries, long holdMillis)
      implements Read<WaitReply>, WaitingRead<WaitReply> {
    @Override
    public Optional<Obstacle> obstacleIn(WaitReply result) {
      return result.obstacle();
    }

    @Override
    public AwaitView continuing(WaitReply result) {
      return new AwaitView(name, result.goal(), isOnlyGroup, entries, holdMillis);
    }

    @Override
    public WaitReply answerBy(ProjectionReadHandler handler) {
      return handler.awaitView(this);
    }
  }

  /**
   * The response to {@link AwaitView}. The view includes the goal if both {@code obstacle} and
   * {@code state} are empty.
   *
   * @param goal the goal of the request, with its offset filled in if the leader has looked it up
   * @param obstacle the reason why the view does not include the goal yet, if the leader knows one
   * @param state the state of the projection, present if the leader has found no obstacle but
   *     cannot confirm that the view includes the goal, for example because other event groups may
   *     hold unprocessed events. The caller then decides
   * @param hasSkipped true if the leader has checked the projection's list of skipped envelopes,
   *     and has found an entry that {@linkplain WaitGoal.Event#mayLack may concern the goal}
   */
  public record WaitReply(
      WaitGoal goal,
      Optional<Obstacle> obstacle,
      Optional<ProjectionState> state,
      boolean hasSkipped) {
    public static WaitReply included(WaitGoal goal) {
      return new WaitReply(goal, Optional.empty(), Optional.empty(), false);
    }

    public static WaitReply blocked(WaitGoal goal, Obstacle obstacle) {
      return new WaitReply(goal, Optional.of(obstacle), Optional.empty(), false);
    }

    public static WaitReply undecided(WaitGoal goal, ProjectionState state, boolean hasSkipped) {
      return new WaitReply(goal, Optional.empty(), Optional.of(state), hasSkipped);
    }
  }

  /**
   * Records that a build is missing events, normally because of a gap, and whether that is
   * accepted. See {@link ProjectionGap}. The request does nothing if the build has been discarded.
   *
   * @param buildNumber the affected build. This may also be the number that the next rebuild will
   *     use, so that a gap can be recorded before that rebuild starts
   * @param isAccepted true if the application or an operator agrees that the build continues
   *     without the events that have been physically removed so far. False to mark the build as
   *     having missed events without such an agreement
   */
  public record RecordGap(
      String name, @JsonProperty("generation") long buildNumber, boolean isAccepted)
      implements Write<Done> {}

  /**
   * Stores the <em>start</em> of a tag or entity type that a build is about to read. The start is
   * an offset that normally marks the current point in the store's order of writes. If an entity
   * was deleted as a whole, or erased (also removed from the nodes' files), before that point, the
   * build ignores the entity's deleted events, so they do not count as a gap (see {@link
   * SourceStarts}). The request does nothing if that tag or entity type already has a start, if the
   * build has already stored progress for it, or if the build has been discarded.
   *
   * <p>Two tags can have different starts. If an entity has events under both tags and was deleted
   * between the two starts, the build may receive only some of its events, which is a gap. Before
   * it sends this request, the caller therefore searches for such entities, among those deleted
   * between {@code basedOn} and the new start.
   *
   * @param basedOn the lowest start among the build's other tags ({@link
   *     SourceStarts#firstOfOtherTags}), as the caller has read it. The request does nothing if
   *     that value has changed, because the caller's search may then be incomplete
   */
  public record FixStart(
      String name,
      @JsonProperty("inGeneration") long inBuild,
      ProjectionGap.Start start,
      long basedOn)
      implements Write<Done> {}

  /**
   * Records that an instance of a view could not start because of a gap, so that readers get an
   * error instead of partial results while the instance's build is served. The request may arrive
   * late. It therefore does nothing if that instance, or another instance that reads the same
   * source, has meanwhile started and registered its sources.
   */
  public record RecordRejection(
      String name, @JsonProperty("inGeneration") long inBuild, ProjectionGap.Rejection rejection)
      implements Write<Done> {}

  /**
   * Records the advance consent to a gap that a build may turn out to have, or converts that
   * consent into an accepted gap. The build number has the same meaning as in {@link RecordGap}.
   */
  public record ChangeConsent(String name, @JsonProperty("generation") long buildNumber, Step step)
      implements Write<Done> {
    public enum Step {
      /**
       * Records the consent. This step is used when a rebuild is forced and no gap is known. A gap
       * may still be found later, because the store learns the sources of the rebuild only as its
       * instances start. For a build that is marked as having missed events, this step accepts that
       * gap instead.
       */
      GIVE,
      /**
       * Converts the consent into an accepted gap. This step is used when an instance finds that
       * events of its source are missing.
       */
      USE
    }
  }

  /**
   * Reads rows by their keys, in the given order, until the page is full. A row that does not exist
   * is returned without a value.
   *
   * @param keys the stored keys of the rows. The list must not be empty
   */
  public record ReadRows(String name, @JsonProperty("inGeneration") long inBuild, List<String> keys)
      implements Read<RowPage> {

    public ReadRows(String name, List<String> keys) {
      this(name, SERVED, keys);
    }

    @Override
    public RowPage answerBy(ProjectionReadHandler handler) {
      return handler.readRows(this);
    }

    @Override
    public Workload workload() {
      return Workload.VIEW_LOOKUP;
    }
  }

  /**
   * Reads rows by their keys from the leader for a projection's handler. A handler normally reads
   * from the replica on its own node, and uses this request if that replica cannot answer, for
   * example because it is behind. The leader does not confirm its leadership with a quorum, so the
   * rows may be outdated, like rows from a follower. That is safe, because the handler's commit
   * validates its reads. The result is empty if the leader's data does not contain the last commit
   * of the handler's run.
   *
   * @param lastCommit any one of the offsets that the run stored with its latest transaction
   */
  public record ReadRowsWithoutQuorum(ReadRows rows, StoredOffset lastCommit)
      implements Read<Optional<RowPage>> {
    @Override
    public String name() {
      return rows.name();
    }

    @Override
    public long inBuild() {
      return rows.inBuild();
    }

    @Override
    public boolean mayBeStale() {
      return true;
    }

    @Override
    public Optional<RowPage> answerBy(ProjectionReadHandler handler) {
      return handler.readRowsWithoutQuorum(this);
    }

    @Override
    public Workload workload() {
      return rows.workload();
    }
  }

  /**
   * A row of a view, as a read returns it.
   *
   * @param revision the revision of the row, which is higher than the revision of every row that an
   *     earlier commit wrote, or 0 if the row does not exist
   */
  public record Row(String key, long revision, Optional<Payload> value) {}

  /**
   * Reads one page for each scan, in the given order, until the response is full. The response has
   * a page for at least the first scan. The request fails with a {@link SequenceConflict} if a scan
   * uses an index that does not have entries for all rows.
   */
  public record ScanRows(String name, @JsonProperty("inGeneration") long inBuild, List<Scan> scans)
      implements Read<List<RowPage>>, Load {
    @Override
    public List<RowPage> answerBy(ProjectionReadHandler handler) {
      return handler.scanRows(this);
    }

    @Override
    public Workload workload() {
      return Workload.VIEW_SCAN;
    }
  }

  /**
   * A request for one page of a range of rows.
   *
   * @param limit the maximum number of rows in the page, at least 1
   */
  public record Scan(RowRange range, Detail detail, int limit) {}

  /**
   * How much a page contains about its rows: only their number, their keys, or their keys and
   * values.
   */
  public enum Detail {
    COUNT,
    /** The page contains the rows without their values. */
    KEYS,
    VALUES
  }

  /**
   * One page of the result of {@link ReadRows} or {@link ScanRows}.
   *
   * @param positions for a scan, the position of each returned row (see {@link RowRange}). Empty
   *     for a read by keys
   * @param next for a scan, the position of the first row that did not fit in the page. Empty if
   *     there is no such row
   */
  public record RowPage(
      PageSource source, long count, List<Row> rows, List<Bytes> positions, Optional<Bytes> next) {}

  /**
   * Describes the state of the view from which a page was read. A reader compares this record
   * across two pages to detect that the view was {@linkplain Clear cleared} between them, or that a
   * commit that needed several Raft commands was applied between them.
   *
   * @param clearedIn a number that changes whenever the view is cleared ({@link Header#clearedIn})
   * @param largeChange a number that identifies the latest write to the view that needed several
   *     Raft commands ({@link ViewState.LargeChange#number})
   * @param keyType the key type of the table to which the scanned range or the first requested key
   *     belongs, or empty if there is no such table
   */
  public record PageSource(long clearedIn, long largeChange, Optional<String> keyType) {}

  /**
   * Reads one page of the first or the last rows of a table, with their stored index keys. A
   * starting instance uses the sample to check that its index functions still compute the same
   * keys.
   */
  public record SampleRows(
      String name, @JsonProperty("inGeneration") long inBuild, String table, boolean isFromEnd)
      implements Read<RowSample>, Load {
    @Override
    public RowSample answerBy(ProjectionReadHandler handler) {
      return handler.sampleRows(this);
    }
  }

  /**
   * The response to {@link SampleRows}.
   *
   * @param completeIndexes the ids of the indexes that have entries for all rows
   */
  public record RowSample(List<String> completeIndexes, List<RowChange> rows) {}

  /**
   * Creates a projection with its instances and offsets, as part of importing an export file of the
   * event store. Later commits add the rows. The request does nothing if the projection exists.
   *
   * <p>The store keeps a build number even for a dropped projection, and dropping increases that
   * number. The request also does nothing if that build number differs from the build number in
   * {@code state}, so a late request cannot bring back a dropped projection.
   */
  public record ImportProjection(ProjectionState state) implements Write<Done> {
    @Override
    public String name() {
      return state.name();
    }
  }
}
