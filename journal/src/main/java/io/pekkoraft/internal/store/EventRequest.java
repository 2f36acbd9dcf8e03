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
 * A request to the event store. The store divides Pekko's 1024 slices among one or more Raft
 * groups, the <em>event groups</em>. A client normally sends a request to the <em>writer</em> of
 * the group that owns the request's {@link #slice}. The writer is the actor on the group's leader
 * node that validates requests and proposes their changes to Raft in batches.
 *
 * <p>Each kind of request is a record, and belongs to one of four families: {@link EntityRequest},
 * {@link ProjectionRequest}, {@link GroupRead} and {@link WriterRead}.
 *
 * <p>To add a kind of request, declare a record that implements the interface of its family, and
 * add the record to the {@code permits} clause if the interface has one. The compiler then reports
 * the {@code switch} that needs a case for the new kind: in {@code EntityRules} for an {@link
 * EntityRequest}, in {@code GroupReads} for a {@link GroupRead}, and in {@code RequestDecider} for
 * a {@link WriterRead}. Finally, add the kind to {@code RequestFormat}. {@code RequestFormatTest}
 * fails until the kind has a serialization format. The kinds of {@link ProjectionRequest} are
 * declared in {@code ProjectionRequests}, because projections are built on top of the store.
 *
 * <p>The comments in this file use the following terms:
 *
 * <ul>
 *   <li>An <em>offset</em> is the position of a write in the order of all writes to the store.
 *   <li>A {@link Feed} is the sequence of entries that one query reads in offset order, such as the
 *       events with one tag. A <em>topic</em> identifies a feed regardless of its range of slices.
 *   <li>A group's <em>watermark</em> is an offset at or below which the group will commit no
 *       further writes.
 *   <li>A <em>repair</em> is an administrative change of an entity's stored data, such as replacing
 *       an event.
 *   <li>A <em>tombstone</em> is the record that remains of a deleted entity or durable state, and
 *       preserves its sequence number or revision.
 *   <li>A <em>migration</em> imports data from another journal or from an export.
 * </ul>
 *
 * @param <R> the type of the result
 */
public sealed interface EventRequest<R> {
  /** Returns the slice that determines which event group serves this request. */
  int slice();

  /**
   * Returns the category of work to which this request belongs, such as writes or queries. Each
   * category has its own queues and threads.
   */
  Workload workload();

  /**
   * Returns {@code result} unchanged. A {@code switch} over several kinds of request yields an
   * {@code Object}, so the compiler would accept a result of the wrong type. A case that passes its
   * result through this method compiles only if the result has the type that the request declares.
   */
  default R asResult(R result) {
    return result;
  }

  /**
   * Returns true if the writer may delay its reply until a condition is met, as it does for a
   * {@link Watch} that is a long poll.
   */
  default boolean waits() {
    return false;
  }

  /**
   * Returns the time in milliseconds that the client adds to the timeout of each attempt to send
   * the request, because the writer may delay its reply for that long. The default is 0, which also
   * suits a {@link Watch}, because the writer holds a watch for less than the usual timeout of an
   * attempt.
   */
  default long holdMillis() {
    return 0;
  }

  /**
   * Returns true if a stale result is acceptable. The writer answers such a request without first
   * confirming its leadership with a quorum, so the reply may come from a deposed leader.
   */
  default boolean mayBeStale() {
    return false;
  }

  /**
   * Returns true if this request is rejected while the disk is nearly full, because it adds data
   * such as events. Deletions are still accepted, because they free space.
   */
  default boolean addsData() {
    return false;
  }

  /**
   * Returns the total size of the payloads in this request, in bytes. The metadata of events and
   * snapshots is not counted.
   */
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

  /** Marks a read whose reply may be large. A client limits the number of such reads in flight. */
  interface Load {}

  /**
   * A request that reads or changes one entity. By default, the request belongs to the write
   * workload, because a command of the entity is waiting for the reply.
   */
  sealed interface EntityRequest<R> extends IdRequest<R> {
    @Override
    default Workload workload() {
      return Workload.WRITE;
    }
  }

  /**
   * A request that reads one entity. The writer normally processes the requests of an entity one at
   * a time. Because this request never writes, the next request can start as soon as the data has
   * been read, even if the reply has not been sent yet.
   */
  sealed interface EntityRead<R> extends EntityRequest<R> {
    @Override
    default Workload workload() {
      return Workload.RECOVERY;
    }
  }

  /**
   * A deletion that may take a long time. It belongs to a separate workload, so that it does not
   * delay the commands of other entities.
   */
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
   * A change that normally fails with a {@link SequenceConflict} if the entity was repaired, or its
   * sequence numbers were reset, after the sender read the entity. For example, this check prevents
   * an actor that recovered before an event was replaced from saving a snapshot of its outdated
   * state.
   */
  sealed interface Fenced<R> extends EntityRequest<R> {
    /**
     * The value of {@link #repairedAt} that disables the check for repairs. It is used by a sender
     * that does not know the offset of the entity's last repair.
     */
    long UNFENCED = Long.MAX_VALUE;

    /**
     * Returns the offset of the entity's last repair as the sender has read it ({@link
     * EntityInventory#repairedAt}), or {@link #UNFENCED}.
     */
    long repairedAt();
  }

  /** A write that is sent only by a migration. */
  sealed interface ImportWrite extends Insertion
      permits ImportRequests.ImportSlice, ImportRequests.ImportHead {}

  /**
   * A request that reads or changes the stored state of projections. The projection layer, which is
   * built on top of the store, declares the kinds of this family and evaluates them. The writer
   * only queues these requests and commits their changes.
   */
  non-sealed interface ProjectionRequest<R> extends EventRequest<R> {}

  /**
   * A request that changes the stored state of one projection. The writer processes the changes of
   * a projection one at a time.
   */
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
     * Returns the offsets that this write stores for projection instances (the parts of a
     * projection, each with its own {@code ProjectionId} and offset). After the write, the writer
     * reevaluates only the {@link WaitingRead}s that wait for these offsets.
     *
     * <p>The result must be {@code Optional.empty()} if the write may change anything else on which
     * a waiting read depends. The writer then reevaluates all waiting reads of the projection.
     */
    default Optional<List<InstanceOffset>> movedOffsets() {
      return Optional.empty();
    }
  }

  /**
   * A request that reads the stored state of one projection. It is not an {@link IdRequest}, so it
   * is not queued behind other requests for the projection. However, it may have to wait until a
   * large change of the projection has been applied completely.
   */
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
   * A linearizable read that waits for a projection, for example until the projection has reached
   * an offset. While the result contains an {@link Obstacle} (a reason to keep waiting), the writer
   * delays the reply and evaluates the read again later, for at most {@link #holdMillis}. The read
   * fails with a {@link SequenceConflict} if too many reads are already waiting.
   */
  interface WaitingRead<R> extends ProjectionRead<R> {
    Optional<Obstacle> obstacleIn(R result);

    /**
     * Returns the request to use when the read is evaluated again. That request reuses the
     * information that was already looked up for {@code result}.
     */
    WaitingRead<R> continuing(R result);

    @Override
    default Workload workload() {
      return Workload.VIEW_WAIT;
    }

    @Override
    default boolean waits() {
      return true;
    }
  }

  /**
   * A request that reads stored data of an event group, such as a page of a query. It is not queued
   * behind the requests of any entity.
   */
  sealed interface GroupRead<R> extends EventRequest<R>
      permits ListIds,
          ListNamespaces,
          FindTime,
          Fetch,
          FindBacklog,
          LocateEvent,
          FindDeletions,
          FindSharedRemoval {
    @Override
    default Workload workload() {
      return Workload.QUERY;
    }
  }

  /**
   * A request that the writer answers from its in-memory state. Only the pages of new entries that
   * the reply to a {@link Watch} may include are read from the stored data.
   */
  sealed interface WriterRead<R> extends EventRequest<R>
      permits Watch, SweepRequests.ReadHeld, WaitRequests.WatchWaits {
    @Override
    default Workload workload() {
      return Workload.QUERY;
    }
  }

  /**
   * Appends events to an entity atomically: either all events are stored, or no event is. The
   * request can be retried, because it also succeeds if the same events, with the same {@linkplain
   * EventRecord#writer Pekko writer UUID}, are already stored. {@link SizeLimit#EVENTS} limits the
   * size of the request.
   *
   * @param expectedSequenceNr the highest sequence number that the entity must currently have, or
   *     {@link #ANY}
   * @param events at least one event. The sequence numbers must be ascending and above the entity's
   *     highest sequence number, but may have gaps
   * @param importedOffsets for a migration, the offset that each event had in the other journal,
   *     and otherwise an empty list. These offsets are in the past, so a query that is already
   *     running would miss the events
   */
  record Append(
      String persistenceId,
      long expectedSequenceNr,
      List<EventRecord> events,
      List<Long> importedOffsets,
      long repairedAt)
      implements Insertion, Fenced<Done> {
    /**
     * The value of {@code expectedSequenceNr} that accepts any highest sequence number below that
     * of the first event. A migration uses this value.
     */
    public static final long ANY = -1;

    public Append(String persistenceId, long expectedSequenceNr, List<EventRecord> events) {
      this(persistenceId, expectedSequenceNr, events, List.of(), UNFENCED);
    }

    public static Append imported(
        String persistenceId, List<EventRecord> events, List<Long> offsets) {
      return new Append(persistenceId, ANY, events, offsets, UNFENCED);
    }

    /**
     * Returns the offset under which the event at {@code index} is stored. This is the event's
     * imported offset if it has one, and otherwise {@code assigned}, which is the offset that the
     * group has reserved for the event.
     */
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
    public Workload workload() {
      return Workload.ofWrite(payloadBytes(), events.size());
    }
  }

  /** Reads an entity's highest sequence number and the revision of its durable state. */
  record Describe(String persistenceId) implements EntityRead<IdSummary> {}

  /**
   * Reads the data with which an entity's recovery starts: the newest snapshot that matches the
   * criteria, and the first page of the events after that snapshot. Including these events saves
   * the recovery a round trip.
   *
   * <p>The page ends before the first event whose payload is so large that the store splits it into
   * pieces (more than 32 KiB). The page may therefore be empty even though more events follow. The
   * remaining events, including the large ones, are read with {@link Replay}.
   */
  record Recover(String persistenceId, SnapshotCriteria criteria)
      implements EntityRead<LoadedEntity>, Load {}

  /**
   * Reads one page of an entity's events, with at most {@code max} events. Both sequence number
   * bounds are inclusive.
   */
  record Replay(String persistenceId, long fromSequenceNr, long toSequenceNr, long max)
      implements EntityRead<EventPage>, Load {}

  /** Reads the newest snapshot that matches the criteria. */
  record LoadSnapshot(String persistenceId, SnapshotCriteria criteria)
      implements EntityRead<Optional<SnapshotRecord>>, Load {}

  /**
   * Stores a snapshot, and replaces any existing snapshot with the same sequence number. The
   * snapshot may be larger than the size limit of a Raft command.
   *
   * @param requiredSequenceNr the sequence number that the entity's events must have reached, or 0
   *     to skip this check, for example if the events may be stored in another journal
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
  }

  /**
   * Deletes the snapshots that match the criteria. The deletion is not atomic: if the request
   * fails, some of the snapshots may have been deleted.
   */
  record DeleteSnapshots(String persistenceId, SnapshotCriteria criteria, long repairedAt)
      implements Fenced<Done>, Housekeeping<Done> {
    public DeleteSnapshots(String persistenceId, SnapshotCriteria criteria) {
      this(persistenceId, criteria, UNFENCED);
    }
  }

  /**
   * Deletes an entity's events up to and including {@code toSequenceNr}. The entity's highest
   * sequence number does not change.
   */
  record DeleteEvents(String persistenceId, long toSequenceNr, long repairedAt)
      implements Fenced<Done>, Housekeeping<Done> {
    public DeleteEvents(String persistenceId, long toSequenceNr) {
      this(persistenceId, toSequenceNr, UNFENCED);
    }
  }

  /**
   * Atomically deletes an entity's events, snapshots and durable state, and leaves a tombstone.
   * Deleting an existing entity normally consumes one sequence number, so that an actor that still
   * has the old state in memory fails with a {@link SequenceConflict} on its next write. The result
   * is the new highest sequence number.
   *
   * <p>The deletion itself counts as a repair, unless {@code repairedAt} is {@link #UNFENCED} or
   * {@code keepsState} is true. Counting it as a repair prevents an actor that recovered before the
   * deletion from saving a snapshot of the deleted state (see {@link Fenced}).
   *
   * @param expectedSequenceNr the highest sequence number that the entity must have. It is checked
   *     only if {@code expectedVersion} is empty
   * @param expectedVersion the {@link EntityInventory#version} that the entity must have. Unlike
   *     the sequence number, the version also detects new snapshots and durable states
   * @param keepsState true to keep a durable state that has the same persistence id
   * @param repairedAt see {@link Fenced#repairedAt}
   * @param isRemoval true if projections that later start from scratch must ignore the entity, as
   *     after the operator commands {@code delete-entity} and {@code erase}. If false, such a
   *     projection reports a <em>gap</em> if the deleted events have left the database before it
   *     could read them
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
  }

  /**
   * Deletes either events or snapshots of an entity, but only if the data from which the entity is
   * meant to recover afterwards still exists. Otherwise, the request fails with a {@link
   * SequenceConflict}. The request can be retried.
   *
   * @param snapshots the criteria of the snapshots to delete, or empty to delete the events before
   *     {@code firstKeptEvent} instead
   * @param keptSnapshot the sequence number of a snapshot that must still exist, if recovery
   *     depends on a snapshot
   * @param firstKeptEvent the sequence number of the first event to keep. This event must not have
   *     been deleted
   */
  record Prune(
      String persistenceId,
      Optional<SnapshotCriteria> snapshots,
      Optional<Long> keptSnapshot,
      long firstKeptEvent,
      long repairedAt)
      implements Fenced<Done>, Housekeeping<Done> {}

  /**
   * Resets the sequence numbers of an entity whose events are all deleted, or the revision of a
   * deleted durable state, so that numbering starts at 1 again. The request never deletes live
   * data: it fails with a {@link SequenceConflict} if it would reset the number of an event or a
   * state that has been written in the meantime.
   *
   * @param sequenceNr the highest sequence number that the entity is expected to have, or 0 to
   *     leave the sequence numbers unchanged
   * @param revision the revision that the deleted state is expected to have, or 0 to leave the
   *     revision unchanged
   */
  record ResetNumbers(String persistenceId, long sequenceNr, long revision, long repairedAt)
      implements Fenced<Done>, Housekeeping<Done> {
    public ResetNumbers(String persistenceId, long sequenceNr, long revision) {
      this(persistenceId, sequenceNr, revision, UNFENCED);
    }
  }

  /**
   * Reads a summary of what an entity has stored, without payloads.
   *
   * @param events the range of events to examine. For each topic (such as a tag) that occurs in
   *     these events, the result reports the {@linkplain EntityInventory#lastOffsets highest
   *     offset} among the events with that topic. If the events exceed a size limit, the oldest are
   *     not examined (see {@link EntityInventory#unreadTo})
   */
  record Inspect(String persistenceId, SequenceRange events)
      implements EntityRead<EntityInventory> {
    public Inspect(String persistenceId) {
      this(persistenceId, new SequenceRange(1, 0));
    }

    @Override
    public Workload workload() {
      return Workload.DELETION;
    }
  }

  /**
   * Atomically replaces the payload of an event, and keeps the event's other fields. The request
   * can be retried. If the request fails, it may already have deleted snapshots.
   *
   * @param expectedSha256 the hash that the existing payload must have; see {@link Payload#sha256}
   * @param dropsSnapshots true to first delete the snapshots that include the event
   * @param firstEvent the sequence number of an event. If snapshots must be deleted but this event
   *     has been deleted, the request fails
   * @param keptSnapshot the sequence number of the earlier snapshot from which the entity will
   *     recover, if any. If snapshots must be deleted but this snapshot no longer exists, the
   *     request fails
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
    public Workload workload() {
      return Workload.LARGE_WRITE;
    }
  }

  /**
   * Deletes an entity including its tombstone, so that its sequence numbers start at 1 again. The
   * result is false if some of the entity's keys remain in the database, in which case the request
   * must be repeated. A migration uses this request before it copies the entity again, so the
   * request leaves no {@link DeletionMark}s, which would tell projections that they have missed
   * events.
   */
  record Purge(String persistenceId) implements Housekeeping<Boolean> {}

  /**
   * Atomically restores the data of a deleted entity. The events are assigned new offsets, and
   * their sequence numbers are shifted above that of the tombstone, so that no number is used
   * twice. For example, if the tombstone has the number 6, the events 1 to 5 become the events 7 to
   * 11.
   *
   * @param expectedSequenceNr the sequence number of the tombstone, or 0 if there is no tombstone
   * @param history all events that the entity had kept at the time to which it is restored,
   *     together with its {@link EventPage#deletedTo} and {@link EventPage#erasedAt} at that time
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
    public Workload workload() {
      return Workload.LARGE_WRITE;
    }
  }

  /**
   * Removes keys that an earlier deletion has hidden from readers but left in the database. The
   * writer submits this request by itself after deletions, and a client can send it too. The
   * request normally retains the keys of deleted events that projections still need (see {@link
   * DeletionHolds}), so a client that waits until all keys are gone must send the request
   * repeatedly.
   *
   * @param holds how far each projection has processed its feeds, which determines the deleted
   *     events that must be retained. If this is empty and the store has a single event group, the
   *     group reads the projections' progress from its own data. If it is empty and the store has
   *     several groups, the progress is {@linkplain DeletionHolds#UNKNOWN unknown}, and all deleted
   *     events are retained
   */
  record Sweep(String persistenceId, Optional<DeletionHolds> holds)
      implements Housekeeping<SweepRequests.Swept> {
    public Sweep(String persistenceId) {
      this(persistenceId, Optional.empty());
    }
  }

  /** Reads the durable state of an entity. */
  record LoadState(String persistenceId) implements EntityRead<Optional<StateRecord>>, Load {}

  /**
   * Stores a durable state, which may be larger than the size limit of a Raft command. The request
   * can be retried.
   *
   * <p>The state's revision must directly follow the stored revision. If no revision is stored, it
   * must be 1, but a migration may start at a higher revision. A state may also reuse the revision
   * of a tombstone that was written through the same instance of the durable state plugin. This is
   * needed because Pekko 1.7 reuses the revision of a deletion if the actor's next command was
   * stashed.
   *
   * @param importedOffset for a migration, the offset that the state had in the other store, as in
   *     {@link Append}, and otherwise 0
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
  }

  /**
   * Replaces the durable state with a tombstone. The revision must directly follow the stored
   * revision. The request can be retried with the same {@code writeId}, which identifies the write.
   */
  record DeleteState(String persistenceId, long revision, long writeId, long repairedAt)
      implements Fenced<Done> {
    public DeleteState(String persistenceId, long revision, long writeId) {
      this(persistenceId, revision, writeId, UNFENCED);
    }
  }

  /**
   * Lists persistence ids, including the ids of deleted entities that have a tombstone. The ids are
   * ordered by slice and then by their UTF-8 bytes.
   *
   * @param slice the first slice to list
   * @param lastSlice the last slice to list, which must belong to the same event group
   * @param prefix the prefix of the ids to list, such as {@code "Account|"}, or the empty string
   *     for all ids
   * @param after the id after which the listing starts in the first slice, or the empty string to
   *     start at the beginning
   * @param limit the maximum number of ids. A result with fewer ids is the last page
   */
  record ListIds(int slice, int lastSlice, String prefix, String after, int limit)
      implements GroupRead<List<IdSummary>> {}

  /**
   * Lists the application's namespaces that contain at least one persistence id, even if that
   * entity is deleted. A namespace separates the persistence ids and tags of one tenant from those
   * of other tenants. The default namespace is not listed.
   *
   * @param slice the first slice to search
   * @param lastSlice the last slice to search, which must belong to the same event group
   */
  record ListNamespaces(int slice, int lastSlice) implements GroupRead<List<String>> {}

  /**
   * Finds the offsets that an event group assigned at or after the time {@code micros}, for a query
   * that starts at that time. The offsets may form several ranges, because clocks can be set back.
   * All times are in microseconds since 1970.
   *
   * <p>The true time of a write is unknown if the clocks were wrong when it was made. If the group
   * detects such a write, it normally treats the write as if it had been made at the latest
   * possible time, which is the next time at which the whole cluster started or its clocks jumped.
   * See {@code TimeSearch} for details.
   *
   * @param slice any slice of the group
   * @param presentMicros the current time on the sender's node. Shortly after a jump of the clocks,
   *     this is the later of the time with the jump and the time without it. If the time of a write
   *     is well beyond this value, the group may conclude that the clocks were wrong when the write
   *     was made
   * @param baselineStart normally the most recent time at which the whole cluster started or its
   *     clocks jumped ({@link ClusterClock.Moment#baselineStart}). The group stores such times only
   *     along with its writes, so it may not know the most recent one
   */
  record FindTime(
      int slice, long micros, long presentMicros, @JsonProperty("lineStart") long baselineStart)
      implements GroupRead<TimeRanges> {}

  /**
   * Reads one page of a feed, which is the ordered sequence of entries that one query reads. The
   * page contains entries whose offsets are above {@code after} and at most {@code to}.
   *
   * <p>If {@code to} is beyond the group's last offset, the writer confirms its leadership with a
   * quorum, so that the read is linearizable. Otherwise, no further entries can appear in the
   * range, so no quorum is needed.
   *
   * @param slice any slice of the group
   * @param numbers the range of sequence numbers to read. It applies only to {@link
   *     Feed.Kind#EVENTS_BY_ID}, for which it determines the start of the page instead of {@code
   *     after}
   * @param seen an offset that the sender has seen, or 0. Unlike {@code after}, it selects no
   *     entries and is only validated. The request fails with a {@link SequenceConflict} if this
   *     offset is beyond the group's last offset or is known not to be part of the group's history,
   *     for example because a restore from a backup has discarded its write. An offset that was
   *     imported from another kind of journal is not checked
   * @param maxBytes the size limit of the page. Regardless of this limit, the first entry may have
   *     up to {@link FeedPage#MAX_BYTES} bytes
   * @param isForProjection true if the page includes deleted events that are retained for
   *     projections, and reports a {@linkplain FeedPage#hasGap gap} if deleted events are no longer
   *     in the database
   * @param removedTo lets a new projection ignore the entities that were deleted before it started.
   *     The value is the store's last offset when the projection started to read the feed, or 0 to
   *     ignore no entity. If a {@link DeleteEntity} with {@code isRemoval} deleted an entity at or
   *     before this offset, the page omits the events that were deleted by that {@code
   *     DeleteEntity}, and does not report them as a gap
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

    /** Creates a request that reads the feed from {@code after} up to the group's last offset. */
    public Fetch(int slice, Feed feed, long after) {
      this(slice, feed, SequenceRange.ALL, 0, after, Long.MAX_VALUE, FeedPage.MAX_BYTES);
    }

    /**
     * Returns the request for the page that follows {@code page}, or empty if {@code page} is the
     * last page.
     */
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
  }

  /**
   * Reads the progress of an event group, such as its last offset and its watermark (the offset at
   * or below which the group will commit no further writes), from the writer's memory. A node also
   * uses this request as the long poll for all its live queries, in which case the reply may
   * include the new entries for those queries.
   *
   * @param slice any slice of the group
   * @param after the offset after which writes are reported. If the writer remembers those writes,
   *     the result lists their topics, which identify the feeds that may have new entries
   * @param atLeast the watermark to wait for, or {@link #NEXT_WRITE}. Each offset contains a time
   *     (see {@link Offsets}), which the writer takes from a clock. If the request waits, the
   *     writer advances that clock to the time in this value. That time must not lie in the future,
   *     because the group's next offsets would then lie in the future too
   * @param waits true if the writer delays the reply for a limited time until the condition in
   *     {@code atLeast} is met. The reply may arrive before the condition is met. Only a request
   *     that does not wait is linearizable
   * @param subscriptions the feeds for which the result reports individually whether they have
   *     changed, and may include their new entries
   * @param isSelective true if the request waits only for a write to one of the subscribed feeds.
   *     The result then lists no topics
   */
  record Watch(
      int slice,
      long after,
      long atLeast,
      boolean waits,
      List<FeedSubscription> subscriptions,
      boolean isSelective)
      implements WriterRead<GroupProgress> {
    /**
     * The value of {@code atLeast} that waits for a write with an offset above {@code after},
     * rather than for a watermark. Such a wait does not need a quorum.
     */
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
  }
}
