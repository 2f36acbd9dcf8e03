package io.pekkoraft.internal.projection.state;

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
 * The requests for projections and their views. Any attempt of a request may arrive twice or late,
 * so each write names the state that it is based on.
 */
public final class ProjectionRequests {

  /** Stands for the generation that readers get when the request is decided. */
  public static final long SERVED = -1;

  private ProjectionRequests() {}

  /** The kinds of changes of one projection. */
  public sealed interface Write<R> extends ProjectionWrite<R> {
    /** The generation whose keys the request changes. */
    default long inBuild() {
      return SERVED;
    }

    /** Calls the method of {@code handler} for the kind of this request. */
    <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler);
  }

  /** The kinds of reads of one projection. */
  public sealed interface Read<R> extends ProjectionRead<R> {
    /** The generation to read. If that generation has ended, the served one is read. */
    default long inBuild() {
      return SERVED;
    }

    /** Calls the method of {@code handler} for the kind of this request. */
    R answerBy(ProjectionRequestHandler.OfRead handler);
  }

  /**
   * Records an instance. It fails with a {@link SequenceConflict} if the instance would make the
   * view miss or repeat events.
   *
   * @param buildNumber the request does nothing if it has ended
   * @param indexes the sorted ids of the view's indexes; empty if there is no view
   * @param sources none keeps the recorded ones
   * @param tables of the view, without their numbers
   * @param checkedTo the offset of the instance when its run began. The run has made sure that it
   *     needs no event up to there of an entity type that it adds to its sources
   */
  public record Register(
      String name,
      long buildNumber,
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

    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.register(this);
    }
  }

  /**
   * Repeats the claim of an instance to its recorded sources, during a {@link SliceHandover}. It
   * does nothing in another generation.
   */
  public record ClaimSlices(String name, long buildNumber, String key) implements Write<Done> {
    @Override
    public long inBuild() {
      return buildNumber;
    }

    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.claimSlices(this);
    }
  }

  /**
   * Gives up an instance of the served generation, so that no deletion waits for it. It does
   * nothing during a rebuild. The result is whether the instance is given up afterwards.
   *
   * @param basedOn the request does nothing unless the instance's offset has this revision
   */
  public record RetireInstance(String name, long buildNumber, String key, long basedOn)
      implements Write<Boolean> {
    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.retireInstance(this);
    }
  }

  /**
   * @param run a number that no other registration gets
   * @param maxBytes of a commit that fits one Raft command
   */
  public record Registration(long run, int maxBytes) {}

  /**
   * Changes offsets and rows atomically, if those that the caller has read are still the same.
   *
   * @param offsets each must have the revision after the stored one, or {@link #ANY_REVISION}
   * @param transaction empty if only offsets change
   * @param skips the envelopes that the offsets pass, although they are not processed
   */
  public record Commit(
      String name,
      long buildNumber,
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
     * An operator's commit may also move slices. The first commits of an instance may show that its
     * source is not this store: see {@link WaitGoal#hasForeignSource}.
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

    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.commit(this);
    }
  }

  /**
   * @param instance whose pause refuses the changes; empty for an operator
   * @param indexes for which the changes have entries
   * @param changes at most one for a key
   * @param reservation is made after a conflict, unless its duration is 0
   * @param version of the view in the release that has made the changes
   * @param tables the names of the tables that this release declares; empty for an operator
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
   * @param revision 0 if the row was absent
   * @param rowBytes what the row adds to its view, apart from index entries
   */
  public record RowRead(String key, long revision, int rowBytes) {
    public static RowRead of(Row row) {
      var bytes =
          row.value().isEmpty() ? 0 : new RowChange(row.key(), row.value(), List.of()).bytes();
      return new RowRead(row.key(), row.revision(), bytes);
    }

    /** About what it adds to a request. */
    public static int bytesOf(String key) {
      return key.length() + 24;
    }
  }

  /**
   * One page of a query that a handler has read. A row that enters the page or changes in it has a
   * higher revision than all others, and one that only leaves it lowers the count. So these two
   * numbers tell whether the page is still the same.
   *
   * @param end the position at which the next page begins; empty for the last page
   * @param newest the highest revision of its rows; 0 if it has none
   */
  public record RangeRead(RowRange range, Optional<Bytes> end, long count, long newest) {
    public static RangeRead of(RowRange range, RowPage page) {
      var newest = page.rows().stream().mapToLong(Row::revision).max().orElse(0);
      return new RangeRead(range, page.next(), page.count(), newest);
    }

    /** About what it adds to a request. */
    public int bytes() {
      return 3 * (range.from().size() + range.to().size()) + 32;
    }
  }

  /**
   * @param key see {@link RowKeys}
   * @param value empty to delete the row
   * @param indexKeys each is the id of an index and the row's value in it
   */
  public record RowChange(String key, Optional<Payload> value, List<Bytes> indexKeys) {
    /** About what it adds to a batch. */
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

  /** Only the first has changed offsets or rows. */
  public enum Outcome {
    COMMITTED,
    /** A row or a range has changed since it was read. */
    CONFLICT,
    /** Another run has a {@link Reservation}. */
    BLOCKED,
    TOO_LARGE,
    /** Another run of the instance, or an operator, has changed an offset. */
    OFFSET_MOVED,
    /** A release with a higher version of the view has written one of the rows. */
    NEWER_ROW,
    /** The projection was paused, rebuilt or dropped, or the instance has other slices now. */
    INTERRUPTED
  }

  /**
   * Replaces the index entries of the next rows, as many as fit one batch. It leaves a row alone
   * that was written meanwhile. The result is false if the state of the indexes has changed.
   *
   * @param basedOn see {@link Indexes#changedAt}
   * @param next the key at which the backfill goes on; empty after the last row
   */
  public record Backfill(
      String name, long buildNumber, long basedOn, List<IndexedRow> rows, Optional<Bytes> next)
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

    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.backfill(this);
    }
  }

  public record IndexedRow(String key, long revision, List<Bytes> indexKeys) {}

  /**
   * Pauses or resumes an instance, or all. The result is whether they are paused afterwards.
   *
   * @param basedOn the request does nothing unless this is the {@link Pause#at} that counts
   */
  public record SetPaused(String name, Optional<String> key, boolean isPaused, long basedOn)
      implements Write<Boolean> {
    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.setPaused(this);
    }
  }

  /**
   * Begins, advances or cancels the rebuild of a view. The result is the header afterwards.
   *
   * @param buildNumber that the rebuild fills; {@link Header#nextBuildNumber} to begin one, which
   *     replaces a rebuild in progress. With any other, the request does nothing
   * @param thaws the {@link ProjectionState.Rebuild#thaws} that the caller has read. With any other
   *     number, {@code FREEZE}, {@code SWITCH} and {@code THAW} do nothing. After a thaw the served
   *     generation has moved on, so an earlier check no longer shows that the rebuild has caught up
   */
  public record ChangeRebuild(String name, long buildNumber, Step step, int thaws)
      implements Write<Header> {

    public ChangeRebuild(String name, long buildNumber, Step step) {
      this(name, buildNumber, step, 0);
    }

    public enum Step {
      BEGIN,
      /** Stops the served generation. A rebuild may also begin with this step. */
      FREEZE,
      /** Serves the new generation. It does nothing unless the old one is frozen. */
      SWITCH,
      CANCEL,
      /** Lets a frozen generation take envelopes again. The rebuild goes on. */
      THAW,
      /** An operator's switch, which serves the new generation without a freeze. */
      FINISH
    }

    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.changeRebuild(this);
    }
  }

  /**
   * Lets older releases overwrite the rows of newer ones, until a newer one starts again.
   *
   * @param version the request does nothing in a generation whose newest release is above it
   */
  public record RollBack(String name, int version) implements Write<Done> {
    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.rollBack(this);
    }
  }

  /**
   * Ends the served generation with all its rows and offsets, unless it has ended already. It also
   * ends a rebuild.
   */
  public record Clear(String name, long buildNumber, boolean drops) implements Write<Done> {
    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.clear(this);
    }
  }

  /**
   * Reads the state of a projection, with one instance and the offsets that it may use, or with
   * all.
   */
  public record ReadProjection(String name, Optional<String> key, boolean mayBeStale)
      implements Read<ProjectionState> {
    @Override
    public ProjectionState answerBy(ProjectionRequestHandler.OfRead handler) {
      return handler.readProjection(this);
    }
  }

  /**
   * Reads the states of a group's projections.
   *
   * @param slice any slice of the group
   */
  public record ListProjections(int slice, boolean mayBeStale)
      implements ProjectionRequest<List<ProjectionState>> {
    @Override
    public Workload workload() {
      return Workload.QUERY;
    }
  }

  /**
   * Lists the names of a group's projections, also dropped ones, whose deleted rows still have
   * keys.
   *
   * @param slice any slice of the group
   */
  public record ListUnswept(int slice) implements ProjectionRequest<List<String>> {
    @Override
    public Workload workload() {
      return Workload.QUERY;
    }
  }

  /**
   * Lets an instance skip the envelope at an offset, if it fails on it again. The result is false
   * if the generation has ended.
   */
  public record OrderSkip(String name, long inBuild, String instance, String offset)
      implements Write<Boolean> {
    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.orderSkip(this);
    }
  }

  /** Reads the listed skips of a generation, in no useful order; none if it has ended. */
  public record ReadSkips(String name, long inBuild) implements Read<List<SkipRecord>>, Load {
    @Override
    public List<SkipRecord> answerBy(ProjectionRequestHandler.OfRead handler) {
      return handler.readSkips(this);
    }
  }

  /**
   * Waits until the served generation of a view has passed a goal.
   *
   * @param isOnlyGroup whether the view's group has all events, so that its leader can look them
   *     up. Otherwise the goal of an event must have its place
   * @param entries that the caller has found in other groups, and that the view must pass
   * @param holdMillis after this time, the leader replies with the obstacle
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
    public WaitReply answerBy(ProjectionRequestHandler.OfRead handler) {
      return handler.awaitView(this);
    }
  }

  /**
   * The view includes the goal if the reply has neither an obstacle nor a state.
   *
   * @param goal with its offset, if the leader has looked that up
   * @param state present if the leader knows of no obstacle, but leaves the decision to the caller
   * @param hasSkipped whether the state has a listed skip that the goal {@linkplain
   *     WaitGoal.Event#mayLack may lack}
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
   * Stores that a generation lacks events: see {@link ProjectionGap}. A forced rebuild names the
   * generation that it is about to begin. For one that has ended, the request does nothing.
   */
  public record RecordGap(String name, long buildNumber, boolean isAccepted)
      implements Write<Done> {
    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.recordGap(this);
    }
  }

  /**
   * Fixes the start of a source: see {@link SourceStarts}. The request does nothing if the source
   * has a start, or if the generation has ended.
   *
   * @param basedOn the request also does nothing unless this is {@link
   *     SourceStarts#firstOfOtherTags}
   */
  public record FixStart(String name, long inBuild, ProjectionGap.Start start, long basedOn)
      implements Write<Done> {
    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.fixStart(this);
    }
  }

  /**
   * Stores that an instance of a view could not begin because of a gap, so that readers get an
   * error. The request does nothing if the feed has been recorded as a source meanwhile.
   */
  public record RecordRejection(String name, long inBuild, ProjectionGap.Rejection rejection)
      implements Write<Done> {
    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.recordRejection(this);
    }
  }

  /**
   * Stores an operator's consent to a gap that a generation may turn out to have, or makes an
   * accepted gap of it. It names the generation as {@link RecordGap} does.
   */
  public record ChangeConsent(String name, long buildNumber, Step step) implements Write<Done> {
    public enum Step {
      /** A rebuild is forced, and some of its sources are not known yet. */
      GIVE,
      /** An instance finds that its source lacks events. */
      USE
    }

    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.changeConsent(this);
    }
  }

  /**
   * Reads the rows of the first keys, as many as fit one page. An absent row has no value.
   *
   * @param keys at least one
   */
  public record ReadRows(String name, long inBuild, List<String> keys) implements Read<RowPage> {

    public ReadRows(String name, List<String> keys) {
      this(name, SERVED, keys);
    }

    @Override
    public RowPage answerBy(ProjectionRequestHandler.OfRead handler) {
      return handler.readRows(this);
    }

    @Override
    public Workload workload() {
      return Workload.VIEW_LOOKUP;
    }
  }

  /**
   * Reads rows for a handler whose own replica is behind. The leader does not confirm its
   * leadership, so the rows may be outdated like those of a follower. The result is empty if the
   * leader's data lacks the last commit of the handler's run.
   *
   * @param lastCommit any of the offsets that the run has stored with its latest transaction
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
    public Optional<RowPage> answerBy(ProjectionRequestHandler.OfRead handler) {
      return handler.readRowsWithoutQuorum(this);
    }

    @Override
    public Workload workload() {
      return rows.workload();
    }
  }

  /**
   * @param revision is above that of each row which an earlier commit has written; 0 if the row is
   *     absent
   */
  public record Row(String key, long revision, Optional<Payload> value) {}

  /**
   * Reads a page for each of the first scans, at least one, until their bytes fill a reply. It
   * fails with a {@link SequenceConflict} if an index is not complete.
   */
  public record ScanRows(String name, long inBuild, List<Scan> scans)
      implements Read<List<RowPage>>, Load {
    @Override
    public List<RowPage> answerBy(ProjectionRequestHandler.OfRead handler) {
      return handler.scanRows(this);
    }

    @Override
    public Workload workload() {
      return Workload.VIEW_SCAN;
    }
  }

  /**
   * @param limit the most rows, from 1
   */
  public record Scan(RowRange range, Detail detail, int limit) {}

  /** What a page has of its rows. */
  public enum Detail {
    COUNT,
    /** The rows lack their values. */
    KEYS,
    VALUES
  }

  /**
   * @param positions of the rows of a scan
   * @param next the position of the first row that the page of a scan has no room for
   */
  public record RowPage(
      PageSource source, long count, List<Row> rows, List<Bytes> positions, Optional<Bytes> next) {}

  /**
   * What a page was read from.
   *
   * @param clearedIn see {@link Header#clearedIn}
   * @param largeChange see {@link ViewState.LargeChange#number}
   * @param keyType of the table of its range or its first key; empty if there is no such table
   */
  public record PageSource(long clearedIn, long largeChange, Optional<String> keyType) {}

  /** Reads a page of the first or the last rows of a table, with their stored index keys. */
  public record SampleRows(String name, long inBuild, String table, boolean isFromEnd)
      implements Read<RowSample>, Load {
    @Override
    public RowSample answerBy(ProjectionRequestHandler.OfRead handler) {
      return handler.sampleRows(this);
    }
  }

  /**
   * @param completeIndexes the ids of the indexes for which all rows have their keys
   */
  public record RowSample(List<String> completeIndexes, List<RowChange> rows) {}

  /**
   * Creates a projection with its instances and offsets; commits then add the rows. It does nothing
   * if the projection exists, or has another generation than {@code state}.
   */
  public record ImportProjection(ProjectionState state) implements Write<Done> {
    @Override
    public String name() {
      return state.name();
    }

    @Override
    public <T> T decideBy(ProjectionRequestHandler.OfWrite<T> handler) {
      return handler.importProjection(this);
    }
  }
}
