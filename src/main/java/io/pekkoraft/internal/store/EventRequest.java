package io.pekkoraft.internal.store;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.FindSharedRemoval;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.WaitRequests.InstanceOffset;
import io.pekkoraft.internal.store.WaitRequests.Obstacle;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * A request to the event store. Each kind is a record, and belongs to one of four families: {@link
 * EntityRequest}, {@link ProjectionRequest}, {@link GroupRead} and {@link WriterRead}. {@link
 * RequestHandler} says how to add a kind.
 *
 * @param <R> the type of the result
 */
public sealed interface EventRequest<R> {
  /** The slice whose group serves the request. */
  int slice();

  /** The queues and threads that it uses. */
  Workload workload();

  /** Calls the method of {@code handler} for its family. */
  <T> T accept(RequestHandler<T> handler);

  /** Whether the writer may hold the request: see {@link Watch}. */
  default boolean waits() {
    return false;
  }

  /** How long the writer may hold the request, if that is longer than it holds a watch. */
  default long holdMillis() {
    return 0;
  }

  /**
   * Whether a deposed writer may answer. The writer answers such a request without first confirming
   * its leadership with a quorum.
   */
  default boolean mayBeStale() {
    return false;
  }

  /**
   * Whether it is refused while the disk is nearly full. A deletion passes, because it frees space.
   */
  default boolean addsData() {
    return false;
  }

  /** The size of the payloads that it carries, in bytes. */
  default long payloadBytes() {
    return 0;
  }

  /** A request that concerns one persistence id. */
  sealed interface IdRequest<R> extends EventRequest<R> {
    String persistenceId();

    @Override
    default int slice() {
      return Slices.sliceOf(persistenceId());
    }
  }

  /** A read whose reply may be large. A client limits how many of them are under way. */
  interface Load {}

  /** A read or a change of one entity. Unless it says otherwise, a command waits for it. */
  sealed interface EntityRequest<R> extends IdRequest<R> {
    /** Calls the method of {@code handler} for its kind. */
    <T> T decideBy(RequestHandler.OfEntity<T> handler);

    @Override
    default <T> T accept(RequestHandler<T> handler) {
      return handler.entityRequest(this);
    }

    @Override
    default Workload workload() {
      return Workload.WRITE;
    }
  }

  /**
   * A read of one entity. It never writes, so the entity's next request need not wait for its
   * reply.
   */
  sealed interface EntityRead<R> extends EntityRequest<R> {
    @Override
    default Workload workload() {
      return Workload.RECOVERY;
    }
  }

  /** A deletion that may take long, and must not hold up the commands of other entities. */
  sealed interface Housekeeping<R> extends EntityRequest<R> {
    @Override
    default Workload workload() {
      return Workload.DELETION;
    }
  }

  /** A request that adds data to an entity. */
  sealed interface Insertion extends EntityRequest<Done> {
    @Override
    default Workload workload() {
      return Workload.ofWrite(payloadBytes(), 0);
    }

    @Override
    default boolean addsData() {
      return true;
    }
  }

  /**
   * A change that fails with a {@link SequenceConflict} if its entity was repaired or reset after
   * the sender had read it.
   */
  sealed interface Fenced<R> extends EntityRequest<R> {
    /** Passes any repair. It is for a sender that has not read the entity. */
    long UNFENCED = Long.MAX_VALUE;

    /** The {@link EntityInventory#repairedAt} that the sender has read, or {@link #UNFENCED}. */
    long repairedAt();
  }

  /** A write that only a migration makes. */
  sealed interface ImportWrite extends Insertion
      permits ImportRequests.ImportSlice, ImportRequests.ImportHead {}

  /**
   * A request for the stored state of projections. The layer above the store declares the kinds of
   * this family and decides them. The writer only queues them, and commits their changes.
   */
  non-sealed interface ProjectionRequest<R> extends EventRequest<R> {
    @Override
    default <T> T accept(RequestHandler<T> handler) {
      return handler.projectionRequest(this);
    }
  }

  /** A change of one projection. The writer runs the changes of a projection one at a time. */
  non-sealed interface ProjectionWrite<R> extends ProjectionRequest<R>, IdRequest<R> {
    String name();

    @Override
    default Workload workload() {
      return Workload.ofWrite(payloadBytes(), 0);
    }

    @Override
    default String persistenceId() {
      return ProjectionIds.idOf(name());
    }

    /**
     * The offsets that the write stores for instances, if it changes nothing else on which a {@link
     * WaitingRead} depends. For any other write, all waiting reads of the view are decided again.
     */
    default Optional<List<InstanceOffset>> movedOffsets() {
      return Optional.empty();
    }
  }

  /** A read of one projection. It is no {@link IdRequest}, so it waits for no other request. */
  interface ProjectionRead<R> extends ProjectionRequest<R> {
    String name();

    @Override
    default Workload workload() {
      return Workload.QUERY;
    }

    @Override
    default int slice() {
      return Slices.sliceOf(ProjectionIds.idOf(name()));
    }
  }

  /**
   * A linearizable read that the writer holds while its result names an obstacle, for at most
   * {@link #holdMillis}. It fails with a {@link SequenceConflict} if too many are held.
   */
  interface WaitingRead<R> extends ProjectionRead<R> {
    Optional<Obstacle> obstacleIn(R result);

    /** The request for the next decision, which keeps what this result has looked up. */
    WaitingRead<R> continuing(R result);

    @Override
    default boolean waits() {
      return true;
    }
  }

  /** A read of the stored data of a group, which waits for no other request. */
  sealed interface GroupRead<R> extends EventRequest<R>
      permits ListIds,
          ListNamespaces,
          FindTime,
          Fetch,
          FindBacklog,
          LocateEvent,
          FindDeletions,
          FindSharedRemoval {
    /** Calls the method of {@code handler} for its kind. */
    R answerBy(RequestHandler.OfGroupRead handler);

    @Override
    default <T> T accept(RequestHandler<T> handler) {
      return handler.groupRead(this);
    }

    @Override
    default Workload workload() {
      return Workload.QUERY;
    }
  }

  /** A question that the writer answers from its memory. */
  sealed interface WriterRead<R> extends EventRequest<R>
      permits Watch, SweepRequests.ReadHeld, WaitRequests.WatchWaits {
    /** Calls the method of {@code handler} for its kind. */
    R answerBy(RequestHandler.OfWriterRead handler);

    @Override
    default <T> T accept(RequestHandler<T> handler) {
      return handler.writerRead(this);
    }

    @Override
    default Workload workload() {
      return Workload.QUERY;
    }
  }

  /**
   * Stores all of the events or none. A repetition succeeds if the same writer has already stored
   * these events. See {@link SizeLimit#EVENTS}.
   *
   * @param expectedSequenceNr the highest sequence number that the id must have, or {@link #ANY}
   * @param events at least one, with ascending sequence numbers above the highest; gaps are allowed
   * @param importedOffsets empty, or the offset that each event has had in another journal. A
   *     running query would miss such events
   */
  record Append(
      String persistenceId,
      long expectedSequenceNr,
      List<EventRecord> events,
      List<Long> importedOffsets)
      implements Insertion {
    /** Accepts any highest number below that of the first event, as a migration needs. */
    public static final long ANY = -1;

    public Append(String persistenceId, long expectedSequenceNr, List<EventRecord> events) {
      this(persistenceId, expectedSequenceNr, events, List.of());
    }

    public static Append imported(
        String persistenceId, List<EventRecord> events, List<Long> offsets) {
      return new Append(persistenceId, ANY, events, offsets);
    }

    /** The offset of the event at an index, for which the group has reserved {@code assigned}. */
    public long offsetOf(int index, long assigned) {
      return importedOffsets.isEmpty()
          ? assigned
          : Offsets.requireBelow(importedOffsets.get(index), assigned);
    }

    public Append {
      importedOffsets.forEach(offset -> Offsets.requireImportable(offset, persistenceId));
      if (!importedOffsets.isEmpty() && importedOffsets.size() != events.size()) {
        throw new IllegalArgumentException("Each imported event needs one offset.");
      }
      if (events.isEmpty()) {
        throw new IllegalArgumentException("events must not be empty");
      }
      var previous = 0L;
      for (var event : events) {
        if (event.sequenceNr() <= previous) {
          throw new IllegalArgumentException(
              "Sequence numbers must ascend, but "
                  + event.sequenceNr()
                  + " follows "
                  + previous
                  + ".");
        }
        previous = event.sequenceNr();
      }
    }

    @Override
    public long payloadBytes() {
      var bytes = 0L;
      for (var event : events) {
        bytes += event.payload().bytes().size();
      }
      return bytes;
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.append(this);
    }

    @Override
    public Workload workload() {
      return Workload.ofWrite(payloadBytes(), events.size());
    }
  }

  /** Reads the highest sequence number and the revision. */
  record Describe(String persistenceId) implements EntityRead<IdSummary> {
    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.describe(this);
    }
  }

  /**
   * Reads what a recovery begins with: the newest selected snapshot, and the events after it. The
   * page ends before the first event above 32 KiB, so it may be empty although it has more.
   */
  record Recover(String persistenceId, SnapshotCriteria criteria)
      implements EntityRead<LoadedEntity>, Load {
    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.recover(this);
    }
  }

  /** Reads a page of at most {@code max} events. Both bounds are inclusive. */
  record Replay(String persistenceId, long fromSequenceNr, long toSequenceNr, long max)
      implements EntityRead<EventPage>, Load {
    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.replay(this);
    }
  }

  /** Reads the newest selected snapshot. */
  record LoadSnapshot(String persistenceId, SnapshotCriteria criteria)
      implements EntityRead<Optional<SnapshotRecord>>, Load {
    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.loadSnapshot(this);
    }
  }

  /**
   * Stores a snapshot, which may be larger than a Raft command. It replaces a snapshot with the
   * same sequence number.
   *
   * @param requiredSequenceNr the id's events must have reached this number; 0 if they may be in
   *     another journal
   */
  record SaveSnapshot(
      String persistenceId, SnapshotRecord snapshot, long requiredSequenceNr, long repairedAt)
      implements Insertion, Fenced<Done> {
    public SaveSnapshot(String persistenceId, SnapshotRecord snapshot) {
      this(persistenceId, snapshot, 0, UNFENCED);
    }

    @Override
    public long payloadBytes() {
      return snapshot.payload().bytes().size();
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.saveSnapshot(this);
    }
  }

  /** Deletes the selected snapshots. If it fails, it may have deleted some of them. */
  record DeleteSnapshots(String persistenceId, SnapshotCriteria criteria, long repairedAt)
      implements Fenced<Done>, Housekeeping<Done> {
    public DeleteSnapshots(String persistenceId, SnapshotCriteria criteria) {
      this(persistenceId, criteria, UNFENCED);
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.deleteSnapshots(this);
    }
  }

  /** Deletes the events up to and including a number. The highest sequence number stays. */
  record DeleteEvents(String persistenceId, long toSequenceNr, long repairedAt)
      implements Fenced<Done>, Housekeeping<Done> {
    public DeleteEvents(String persistenceId, long toSequenceNr) {
      this(persistenceId, toSequenceNr, UNFENCED);
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.deleteEvents(this);
    }
  }

  /**
   * Deletes events, snapshots and durable state atomically, and leaves a tombstone. The deletion of
   * an entity that exists uses up a sequence number, so that a writer with the old state in memory
   * gets a {@link SequenceConflict}. The result is the new highest sequence number.
   *
   * @param expectedVersion an {@link EntityInventory#version}, which also notices new snapshots and
   *     states
   * @param keepsState whether a durable state under the same id stays
   * @param repairedAt unless it is {@link #UNFENCED}, a deletion of everything counts as a repair
   * @param isRemoval whether projections that start later ignore the entity. It is true for {@code
   *     delete-entity} and {@code erase}. A cleanup leaves a gap instead
   */
  record DeleteEntity(
      String persistenceId,
      long expectedSequenceNr,
      Optional<String> expectedVersion,
      boolean keepsState,
      long repairedAt,
      boolean isRemoval)
      implements Fenced<Long> {
    public DeleteEntity(String persistenceId, long expectedSequenceNr) {
      this(
          persistenceId,
          expectedSequenceNr,
          Optional.empty(),
          false,
          UNFENCED,
          /* isRemoval= */ true);
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.deleteEntity(this);
    }
  }

  /**
   * Deletes events or snapshots only while the entity has what it is to recover from instead.
   * Otherwise it fails with a {@link SequenceConflict}. It may be repeated.
   *
   * @param snapshots those to delete; empty to delete the events before {@code firstKeptEvent}
   * @param keptSnapshot must exist
   * @param firstKeptEvent must not be deleted
   */
  record Prune(
      String persistenceId,
      Optional<SnapshotCriteria> snapshots,
      Optional<Long> keptSnapshot,
      long firstKeptEvent,
      long repairedAt)
      implements Fenced<Done>, Housekeeping<Done> {
    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.prune(this);
    }
  }

  /**
   * Lets the numbers of deleted events, or of a deleted state, begin at 1 again. It deletes no
   * payload: if one was written meanwhile, it fails with a {@link SequenceConflict}.
   *
   * @param sequenceNr the highest one; 0 keeps it
   * @param revision the stored one; 0 keeps it
   */
  record ResetNumbers(String persistenceId, long sequenceNr, long revision, long repairedAt)
      implements Fenced<Done>, Housekeeping<Done> {
    public ResetNumbers(String persistenceId, long sequenceNr, long revision) {
      this(persistenceId, sequenceNr, revision, UNFENCED);
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.resetNumbers(this);
    }
  }

  /**
   * Reads what an entity has stored, without payloads.
   *
   * @param events those whose {@linkplain EntityInventory#lastOffsets feeds} are asked for
   */
  record Inspect(String persistenceId, SequenceRange events)
      implements EntityRead<EntityInventory> {
    public Inspect(String persistenceId) {
      this(persistenceId, new SequenceRange(1, 0));
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.inspect(this);
    }

    @Override
    public Workload workload() {
      return Workload.DELETION;
    }
  }

  /**
   * Replaces the payload of an event atomically, and keeps all else of it. The request may be
   * repeated. If it fails, it may have deleted snapshots.
   *
   * @param expectedSha256 of the payload that it replaces: see {@link Payload#sha256}
   * @param dropsSnapshots whether the snapshots that include the event are deleted first
   * @param firstEvent these snapshots are only deleted while the event with this number is not
   * @param keptSnapshot and only while this one exists
   */
  record ReplaceEvent(
      String persistenceId,
      long sequenceNr,
      String expectedSha256,
      Payload payload,
      boolean dropsSnapshots,
      long firstEvent,
      Optional<Long> keptSnapshot,
      long repairedAt)
      implements Insertion, Fenced<Done> {
    @Override
    public long payloadBytes() {
      return payload.bytes().size();
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.replaceEvent(this);
    }

    @Override
    public Workload workload() {
      return Workload.LARGE_WRITE;
    }
  }

  /**
   * Deletes an entity and also its tombstone, so that its sequence numbers begin at 1 again. The
   * result is false if keys are left, and the request has to be repeated. It is for a migration
   * that copies the id again, so it leaves no deletion marks.
   */
  record Purge(String persistenceId) implements Housekeeping<Boolean> {
    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.purge(this);
    }
  }

  /**
   * Puts a deleted entity back, atomically. Its sequence numbers are raised by that of the
   * tombstone, and its events get new offsets.
   *
   * @param expectedSequenceNr that of the tombstone; 0 if there is none
   * @param history all events that the entity had kept, and its numbers
   */
  record Undelete(
      String persistenceId,
      long expectedSequenceNr,
      EventPage history,
      Optional<SnapshotRecord> snapshot,
      Optional<StateRecord> state)
      implements Insertion {
    @Override
    public long payloadBytes() {
      return Stream.of(
              history.events().stream().map(EventRecord::payload),
              snapshot.map(SnapshotRecord::payload).stream(),
              state.flatMap(StateRecord::payload).stream())
          .flatMap(payloads -> payloads)
          .mapToLong(payload -> payload.bytes().size())
          .sum();
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.undelete(this);
    }

    @Override
    public Workload workload() {
      return Workload.LARGE_WRITE;
    }
  }

  /**
   * Removes keys that a deletion has left. The writer submits this request by itself, and a caller
   * who waits for the projections repeats it.
   *
   * @param holds empty for what the group knows by itself
   */
  record Sweep(String persistenceId, Optional<DeletionHolds> holds)
      implements Housekeeping<SweepRequests.Swept> {
    public Sweep(String persistenceId) {
      this(persistenceId, Optional.empty());
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.sweep(this);
    }
  }

  /** Reads the durable state. */
  record LoadState(String persistenceId) implements EntityRead<Optional<StateRecord>>, Load {
    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.loadState(this);
    }
  }

  /**
   * Stores a durable state, which may be larger than a Raft command. Its revision must follow the
   * stored one; the first is 1, except in a migration. The request may be repeated.
   *
   * @param importedOffset 0, or as in {@link Append}
   */
  record SaveState(String persistenceId, StateRecord state, long importedOffset)
      implements Insertion {
    public SaveState {
      if (importedOffset != 0) {
        Offsets.requireImportable(importedOffset, persistenceId);
      }
    }

    public SaveState(String persistenceId, StateRecord state) {
      this(persistenceId, state, 0);
    }

    public long offsetOf(long assigned) {
      return importedOffset == 0 ? assigned : Offsets.requireBelow(importedOffset, assigned);
    }

    @Override
    public long payloadBytes() {
      return state.payload().map(payload -> payload.bytes().size()).orElse(0);
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.saveState(this);
    }
  }

  /** Replaces the durable state by a tombstone, by the rules of {@link SaveState}. */
  record DeleteState(String persistenceId, long revision, long writeId, long repairedAt)
      implements Fenced<Done> {
    public DeleteState(String persistenceId, long revision, long writeId) {
      this(persistenceId, revision, writeId, UNFENCED);
    }

    @Override
    public <T> T decideBy(RequestHandler.OfEntity<T> handler) {
      return handler.deleteState(this);
    }
  }

  /**
   * Lists persistence ids, tombstones included, ordered by slice and then by their UTF-8 bytes.
   *
   * @param slice the first slice
   * @param lastSlice the last slice, in the same group
   * @param prefix of the ids, such as {@code "Account|"}; empty for all ids
   * @param after in the first slice, only the ids after this one are listed; empty for all
   * @param limit a result with fewer ids is the last
   */
  record ListIds(int slice, int lastSlice, String prefix, String after, int limit)
      implements GroupRead<List<IdSummary>> {
    @Override
    public List<IdSummary> answerBy(RequestHandler.OfGroupRead handler) {
      return handler.listIds(this);
    }
  }

  /**
   * Lists the application's named namespaces that have a persistence id, even a deleted one.
   *
   * @param slice the first slice
   * @param lastSlice the last slice, in the same group
   */
  record ListNamespaces(int slice, int lastSlice) implements GroupRead<List<String>> {
    @Override
    public List<String> answerBy(RequestHandler.OfGroupRead handler) {
      return handler.listNamespaces(this);
    }
  }

  /**
   * Finds the offsets of a group that were assigned at or after a time. Times are microseconds
   * since 1970.
   *
   * @param slice any slice of the group
   * @param presentMicros the latest time that it may be now
   * @param baselineStart see {@link ClusterClock.Moment#baselineStart}
   */
  record FindTime(
      int slice, long micros, long presentMicros, @JsonProperty("lineStart") long baselineStart)
      implements GroupRead<TimeRanges> {
    @Override
    public TimeRanges answerBy(RequestHandler.OfGroupRead handler) {
      return handler.findTime(this);
    }
  }

  /**
   * Reads a page of a feed: the entries with offsets above {@code after}, up to {@code to}. It is
   * linearizable only if the group ends before {@code to}; otherwise it needs no quorum.
   *
   * @param slice any slice of the group
   * @param numbers only for {@link Feed.Kind#EVENTS_BY_ID}
   * @param seen the request fails with a {@link SequenceConflict} unless this offset is imported,
   *     or belongs to the group's history
   * @param maxBytes of the page. Its first entry may always have {@link FeedPage#MAX_BYTES}
   * @param isForProjection whether the page has the deleted events that are held back, and tells of
   *     a {@linkplain FeedPage#hasGap gap}
   * @param removedTo the page of a projection lacks the entities that were removed up to this
   *     offset, and has no gap because of them
   */
  record Fetch(
      int slice,
      Feed feed,
      SequenceRange numbers,
      long seen,
      long after,
      long to,
      int maxBytes,
      boolean isForProjection,
      long removedTo)
      implements GroupRead<FeedPage> {
    public Fetch(
        int slice, Feed feed, SequenceRange numbers, long seen, long after, long to, int maxBytes) {
      this(slice, feed, numbers, seen, after, to, maxBytes, false, 0);
    }

    public Fetch forProjection() {
      return forProjection(/* ignoredRemovalsTo= */ 0);
    }

    public Fetch forProjection(long ignoredRemovalsTo) {
      return new Fetch(slice, feed, numbers, seen, after, to, maxBytes, true, ignoredRemovalsTo);
    }

    public Fetch upTo(long offset) {
      return new Fetch(
          slice, feed, numbers, seen, after, offset, maxBytes, isForProjection, removedTo);
    }

    /** Reads to the end of the group. */
    public Fetch(int slice, Feed feed, long after) {
      this(slice, feed, SequenceRange.ALL, 0, after, Long.MAX_VALUE, FeedPage.MAX_BYTES);
    }

    /** The request for the page that follows; empty after the last. */
    public Optional<Fetch> next(FeedPage page) {
      var bytes = Math.max(FeedPage.MAX_BYTES, page.nextBytes());
      var entries = page.entries();
      var rest =
          entries.isEmpty() ? numbers : numbers.after(entries.get(entries.size() - 1).number());
      return page.readTo() >= to
          ? Optional.empty()
          : Optional.of(
              new Fetch(
                  slice, feed, rest, seen, page.readTo(), to, bytes, isForProjection, removedTo));
    }

    @Override
    public FeedPage answerBy(RequestHandler.OfGroupRead handler) {
      return handler.fetch(this);
    }
  }

  /**
   * Reads the progress of a group from its writer's memory. As the long poll of a node's live
   * queries, it also returns their new entries.
   *
   * @param slice any slice of the group
   * @param after the result names the topics of the writes above this offset
   * @param atLeast the watermark to wait for, or {@link #NEXT_WRITE}. It advances the clocks, so it
   *     must not be in the future
   * @param waits whether the writer holds the request for a while. The result may still fall short.
   *     Only a request that does not wait is linearizable
   * @param subscriptions the feeds about which the result reports one by one
   * @param isSelective whether the watch waits only for a write to the subscribed feeds. The result
   *     then has no topics
   */
  record Watch(
      int slice,
      long after,
      long atLeast,
      boolean waits,
      List<FeedSubscription> subscriptions,
      boolean isSelective)
      implements WriterRead<GroupProgress> {
    /** Waits for a write above {@code after}. The wait needs no quorum. */
    public static final long NEXT_WRITE = -1;

    public Watch(int slice, long after, long atLeast, boolean waits) {
      this(slice, after, atLeast, waits, List.of(), false);
    }

    public static Watch end(int slice) {
      return new Watch(slice, Long.MAX_VALUE, 0, false);
    }

    public static Watch until(int slice, long watermark) {
      return new Watch(slice, Long.MAX_VALUE, watermark, true);
    }

    @Override
    public GroupProgress answerBy(RequestHandler.OfWriterRead handler) {
      return handler.watch(this);
    }
  }
}
