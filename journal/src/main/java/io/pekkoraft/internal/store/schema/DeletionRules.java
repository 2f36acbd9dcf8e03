package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.DeletionMark;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.Prune;
import io.pekkoraft.internal.store.EventRequest.ResetNumbers;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.SweepRequests.Swept;
import io.pekkoraft.internal.store.replica.EarlierDeletion;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * The rules for deleting events of one persistence id, or its whole entity (its events, snapshots
 * and durable state). Each object of this class <em>decides</em> a single request: it determines
 * the keys to write and delete, and the result.
 *
 * <p>An entity may have more keys than one batch (one Raft command) can delete, so a deletion has
 * two phases. The first phase updates the id's <em>head record</em> ({@link EntityHead}), whose
 * sequence numbers and revision determine which data readers see. This hides the data immediately,
 * and the same batch deletes as many keys as fit. If keys remain, the batch also writes a <em>sweep
 * mark</em> ({@link Keys#sweepMark}). The Raft group's writer, which is the actor that proposes the
 * batches, then deletes the remaining keys batch by batch, between other requests for the id. This
 * second phase is the <em>sweep</em>. The stored mark lets the next writer continue the sweep after
 * a leader change.
 *
 * <p>A sweep stops at the first event that a projection may still have to process, unless the store
 * no longer waits for projections, for example because the deletion has reached a maximum age (see
 * {@link DeletionHolds}). The remaining events are retained, and are recorded in {@link HeldEvents}
 * instead of a sweep mark. The writer returns to them later. For example, suppose that events 1 to
 * 10 are deleted while a projection has processed only events 1 to 6. The entity immediately stops
 * seeing all ten events, but the keys of events 7 to 10 are retained for the projection.
 *
 * <p>A sweep records the swept events in {@link DeletionMarks}, so that a projection can detect
 * that it has missed them. A <em>removal</em> ({@link EntityRemoval}) is a deletion of the whole
 * entity after which projections that start from scratch ignore the entity. The events that a
 * removal deletes are recorded in {@link RemovalMarks} instead, which do not apply to these
 * projections.
 *
 * <p>A <em>repair</em> is an administrative change of the entity's history that raises the {@link
 * RepairFence}, such as replacing an event or resetting the sequence numbers. The fence then
 * normally rejects snapshots and deletions from senders that read the entity before the repair.
 *
 * <p>An event or durable state has <em>dependent keys</em>, which are deleted with it: its entries
 * in the indexes for queries, and the pieces into which a large payload is split. Keys are deleted
 * individually, because the index entries are not adjacent to the event, and because range
 * deletions slow down reads in RocksDB.
 */
final class DeletionRules {
  private final String id;
  private final Keys keys;
  private final EntityHead before;
  private final ReadHandle handle;
  private final KeysToDelete garbage = new KeysToDelete();
  private final DeletionMarks deleted;
  private final boolean isMarked;

  /** The id's stored {@link EntityRemoval}s, followed by the one that this request adds, if any. */
  private final List<EntityRemoval> removals;

  /**
   * For each removal, a record of the removal's events that this batch sweeps. A {@link
   * DeletionMarks} object serves only to collect this record, which {@link #writeRemovals} then
   * stores as {@link RemovalMarks}.
   */
  private final Map<EntityRemoval, DeletionMarks> removed = new LinkedHashMap<>();

  private final HeldEvents held;
  private final Supplier<DeletionHolds> readHolds;

  /**
   * The head record that this request will write. It starts as {@link #before}, and is updated
   * while the request is decided.
   */
  private EntityHead head;

  /**
   * Determines which deleted events must be retained for projections. Null until {@link #holds()}
   * is first called.
   */
  private @Nullable DeletionHolds holds;

  /**
   * The event at which the sweep has stopped because a projection may still need it, if there is
   * such an event.
   */
  private Optional<EventRules.Stored> kept = Optional.empty();

  private Mutations raisedMarks = Mutations.NONE;

  DeletionRules(
      String persistenceId, EntityHead head, ReadHandle handle, Supplier<DeletionHolds> readHolds) {
    this.id = persistenceId;
    this.keys = new Keys(persistenceId);
    this.before = head;
    this.head = head;
    this.handle = handle;
    this.readHolds = readHolds;
    this.deleted = new DeletionMarks(persistenceId);
    this.removals = new ArrayList<>(EntityRemoval.read(keys, head, handle));
    this.isMarked = handle.get(keys.sweepMark()).isPresent();
    this.held = head.hasUnswept() ? HeldEvents.read(keys, handle) : HeldEvents.NONE;
  }

  private DeletionHolds holds() {
    if (holds == null) {
      holds = readHolds.get();
    }
    return holds;
  }

  RequestDecision<Done> ofEvents(long toSequenceNr) {
    head = head.withEventsDeletedTo(toSequenceNr);
    return head.equals(before) ? change -> Done.done() : sweep();
  }

  RequestDecision<?> prune(Prune request) {
    var snapshots = request.snapshots();
    if (RepairFence.isOutdated(request, handle)) {
      // The entity was repaired after the sender read it, which is normally a conflict. However,
      // deleting the newest snapshot is itself a repair, so this request may be the retry of an
      // attempt that has succeeded. Report success if the request selects snapshots and they are
      // all gone.
      requireUnchanged(
          snapshots.isPresent() && !SnapshotRules.hasAny(keys, snapshots.get(), handle));
      return change -> Done.done();
    }
    requireUnchanged(head.deletedTo() < request.firstKeptEvent());
    request
        .keptSnapshot()
        .ifPresent(it -> requireUnchanged(handle.get(keys.snapshot(it)).isPresent()));
    return snapshots.isPresent()
        ? ofSnapshots(snapshots.get(), request.keptSnapshot())
        : ofEvents(request.firstKeptEvent() - 1);
  }

  /**
   * Decides the deletion of snapshots for a {@code Prune} request. Such a request deletes either
   * snapshots or events. It also names the data from which the entity must be able to recover
   * afterward: the first event to keep and, optionally, a snapshot to keep. {@link #prune} has
   * already checked that this data has not been deleted.
   *
   * <p>Deleting the newest snapshot counts as a repair, because the entity will then recover from
   * different data. Deleting only older snapshots does not.
   */
  private RequestDecision<?> ofSnapshots(SnapshotCriteria criteria, Optional<Long> kept) {
    var deletion = SnapshotRules.delete(new DeleteSnapshots(id, criteria), handle);
    if (kept.filter(it -> it > criteria.maxSequenceNr()).isPresent()) {
      return deletion;
    }
    requireUnchanged(SnapshotRules.newestSequenceNr(keys, handle) <= criteria.maxSequenceNr());
    return asRepair(deletion);
  }

  /**
   * Wraps a deletion so that it also raises the {@link RepairFence}. The request may be executed
   * several times, once for each batch that it needs. The fence is raised only in the last batch,
   * because it would otherwise reject the next execution of this same request.
   */
  private RequestDecision<Done> asRepair(RequestDecision<Done> deletion) {
    return change -> {
      deletion.applyTo(change);
      if (change.followUp() != MutationBuilder.FollowUp.REPEAT) {
        RepairFence.raise(keys, change);
      }
      return Done.done();
    };
  }

  /**
   * Decides a {@code Sweep} request, which deletes the next batch of keys that earlier deletions
   * have left behind. The decision writes nothing if there is no sweep mark to clear and all
   * remaining events must be retained for projections.
   */
  RequestDecision<Swept> resume() {
    collect();
    var holders = new TreeSet<>(readersOfTombstone());
    kept.ifPresent(it -> holders.addAll(holds().holdersOf(it.offset(), feedsOf(it))));
    var isComplete = !garbage.hasMore() && kept.isEmpty() && holders.isEmpty();
    return change -> {
      if (isMarked || !garbage.isEmpty() || !head.equals(before)) {
        write(change);
      }
      return new Swept(isComplete, List.copyOf(holders));
    };
  }

  /**
   * Returns the names of the projections that, according to {@link #holds()}, have not yet
   * processed the deletion of the id's durable state. The list is empty if the state is not
   * deleted. It is also empty if the store no longer waits for projections to process the deletion,
   * for example because the deletion has reached the maximum age (see {@link
   * DeletionHolds#expiredTo}).
   */
  private List<String> readersOfTombstone() {
    return DurableStateRules.find(id, head, handle)
        .filter(state -> state.blob().isEmpty() && state.offset() > holds().expiredTo())
        .map(state -> holds().holdersOf(state.offset(), feed -> state.isIn(feed, id)))
        .orElse(List.of());
  }

  private RequestDecision<Done> sweep() {
    collect();
    return change -> {
      write(change);
      return Done.done();
    };
  }

  /**
   * Decides the deletion of a whole entity, and returns the new highest sequence number. Unless
   * there is nothing to delete, the deletion consumes a sequence number, called the entity's
   * tombstone. An actor that still has the old state in memory therefore fails when it writes its
   * next event.
   */
  RequestDecision<Long> ofEntity(DeleteEntity request) {
    if (request.expectedVersion().isEmpty()) {
      head.requireHighest(id, request.expectedSequenceNr());
    } else if (head.exists()) {
      requireUnchanged(
          request.expectedVersion().get().equals(new EntityInspection(id, head, handle).version()));
    }
    var keepsState = request.keepsState() && head.revision() > 0;
    if (!head.exists() || keepsState && head.highest() == head.erasedAt() && !hasSnapshots()) {
      return change -> head.highest();
    }
    RepairFence.requireCurrent(request, handle);
    var state = DurableStateRules.find(id, head, handle).filter(it -> !keepsState);
    erase(state, request.isRemoval());
    return change -> {
      if (keepsState) {
        head = head.existing();
      } else if (head.revision() > 0) {
        // Consume a revision of the durable state too, so that an actor with the old state fails at
        // its next write. The record with this revision also informs queries of durable states
        // about the deletion.
        head = head.withRevision(head.revision() + 1);
        DurableStateRules.put(
            DurableStateRules.tombstone(id, head.revision(), DurableStateRules.ADMIN_WRITE_ID),
            state,
            change);
      }
      write(change);
      if (!request.keepsState() && request.repairedAt() != DeleteEntity.UNFENCED) {
        // Raise the repair fence too, so that an actor that recovered before this deletion normally
        // cannot save a snapshot. The entity's tombstone rejects only snapshots with a lower
        // sequence number. The actor's sequence number may be at or above the tombstone, for
        // example if the actor stores its events in another journal.
        RepairFence.raise(keys, change);
      }
      return head.highest();
    };
  }

  /**
   * Decides a request to reset the sequence number, the revision or both to 0, after the
   * corresponding data has been deleted. If a stored number is already 0, it is assumed that an
   * earlier attempt of the request has reset it.
   */
  RequestDecision<Done> reset(ResetNumbers request) {
    // Sweep the remaining keys first. Only the numbers in the head record hide them from readers,
    // so resetting these numbers would make the keys visible again.
    if (isMarked || request.sequenceNr() > 0 && !held.steps().isEmpty()) {
      var sweep = sweep();
      if (kept.isPresent() && request.sequenceNr() > 0) {
        throw new SequenceConflict(
            id + " has deleted events that a projection may still need. Try again later.");
      }
      return change -> {
        sweep.applyTo(change);
        change.followWith(MutationBuilder.FollowUp.REPEAT);
        return Done.done();
      };
    }
    if (request.sequenceNr() > 0 && head.highest() > 0) {
      requireUnchanged(
          head.highest() == request.sequenceNr() && head.deletedTo() == head.highest());
      garbage.offer(idEntry(), 0, List.of());
      head = head.withoutSequenceNrs();
    }
    if (request.revision() > 0 && head.revision() > 0) {
      var state = DurableStateRules.find(id, head, handle);
      requireUnchanged(
          head.revision() == request.revision()
              && state.flatMap(DurableStateRules.Stored::blob).isEmpty());
      garbage.offer(keys.state(), 0, dependentKeys(state));
      head = head.withRevision(0);
    }
    if (head.highest() == 0 && head.revision() == 0 && !hasSnapshots()) {
      head = EntityHead.NONE;
    }
    if (head.equals(before)) {
      return change -> Done.done();
    }
    RepairFence.requireCurrent(request, handle);
    return asRepair(sweep());
  }

  private void requireUnchanged(boolean isUnchanged) {
    if (!isUnchanged) {
      throw new SequenceConflict(id + " was written meanwhile. Stop its actor, and try again.");
    }
  }

  private boolean hasSnapshots() {
    return !SnapshotRules.list(keys, head, 1, handle).isEmpty();
  }

  private byte[] idEntry() {
    return Keys.indexEntry(FeedIndex.IDS, FeedIndex.name(id, ""), head.firstOffset());
  }

  private List<byte[]> dependentKeys(Optional<DurableStateRules.Stored> state) {
    return state.map(stored -> stored.dependentKeys(id)).orElse(List.of());
  }

  RequestDecision<Boolean> purge() {
    erase(DurableStateRules.find(id, head, handle), /* isRemoval= */ false);
    var sweptTo = head.sweptTo();
    // Delete the head record only in the last batch, because it hides the remaining keys from
    // readers.
    head = garbage.hasMore() ? head.withRevision(0) : EntityHead.NONE;
    return change -> {
      change.delete(keys.state());
      writeKeys(change);
      deleteRemovalsUpTo(sweptTo, change);
      return !garbage.hasMore();
    };
  }

  /**
   * Marks the whole entity as deleted in {@link #head}, and collects the keys that this batch can
   * delete. The dependent keys of {@code state} are included, but the caller must replace or delete
   * the key of the durable state itself.
   */
  private void erase(Optional<DurableStateRules.Stored> state, boolean isRemoval) {
    // Start with the id's entry in the index of all persistence ids, and with the state's dependent
    // keys. No later sweep would find these keys, so this batch must delete them. KeysToDelete
    // always accepts the first offer, but rejects later offers once the batch is full.
    garbage.offer(idEntry(), 0, dependentKeys(state));
    head = head.erased(SnapshotRules.newestSequenceNr(keys, handle));
    if (isRemoval) {
      removals.add(new EntityRemoval(before.deletedTo(), head.erasedAt(), EntityRemoval.UNWRITTEN));
    }
    collect();
  }

  private void collect() {
    if (head.hasUnswept()) {
      // Start after the last swept event. A scan from event 1 would make RocksDB skip over all keys
      // that are already deleted. sweptTo is raised in advance here, and collectEvent lowers it
      // again if the scan stops early.
      var from = keys.event(head.sweptTo() + 1);
      head = head.withSweptTo(head.deletedTo());
      handle.scan(from, Keys.after(keys.event(head.deletedTo())), this::collectEvent);
      raisedMarks = deleted.raise(handle);
    }
    SnapshotRules.collect(keys, SnapshotCriteria.upTo(head.erasedAt() - 1), handle, garbage);
  }

  private boolean collectEvent(byte[] key, byte[] value) {
    var event = EventRules.Stored.decode(value);
    // Find the recorded offset of the write that deleted the event (the write's position in the
    // order of all writes). DeletionHolds uses it to tell whether the deletion has reached the
    // maximum age. If no earlier deletion covers the event, the current request is deleting it.
    // That request has no offset yet, so use the maximum offset, which follows all others.
    var deletion = held.deletionOf(event.event().sequenceNr(), Long.MAX_VALUE);
    if (!event.event().isPlaceholder() && holds().keeps(deletion, event.offset(), feedsOf(event))) {
      kept = Optional.of(event);
    }
    var accepted = kept.isEmpty() && offer(key, value.length, event);
    if (!accepted) {
      head = head.withSweptTo(Keys.numberOf(key) - 1);
    }
    return accepted;
  }

  private boolean offer(byte[] key, int valueSize, EventRules.Stored event) {
    var marks =
        EntityRemoval.deleting(event.event().sequenceNr(), removals)
            .map(removal -> removed.computeIfAbsent(removal, it -> new DeletionMarks(id)))
            .orElse(deleted);
    var topics = marks.topicsOf(event.event());
    if (event.event().isPlaceholder()) {
      mark(
          marks,
          List.of(FeedTopic.ANY_TAG),
          // A migration from another journal stores a placeholder for the events that this other
          // journal had already deleted. The tags and offsets of those events are unknown.
          DeletionMark.UNKNOWN_OFFSET);
    }
    var summaries = marks == deleted ? 0 : deleted.bytesFor(RemovalMarks.summariesOf(topics));
    garbage.reserve(marks.bytesFor(topics) + summaries);
    var accepted = garbage.offer(key, valueSize, event.dependentKeys(id));
    if (accepted) {
      mark(marks, topics, event.offset());
    }
    return accepted;
  }

  private void mark(DeletionMarks marks, List<Integer> topics, long offset) {
    marks.add(topics, offset);
    if (marks != deleted) {
      deleted.add(RemovalMarks.summariesOf(topics), offset);
    }
  }

  private Predicate<Feed> feedsOf(EventRules.Stored event) {
    return HeldEvents.feedsOf(id, event.event());
  }

  private void write(MutationBuilder change) {
    writeKeys(change);
    change.addAll(raisedMarks);
    writeRemovals(change);
    if (garbage.hasMore()) {
      change.followWith(MutationBuilder.FollowUp.SWEEP);
    }
  }

  private void writeRemovals(MutationBuilder change) {
    var marks = Mutations.builder();
    for (var removal : removals) {
      var isNew = removal.at() == EntityRemoval.UNWRITTEN;
      var at = isNew ? change.anyOffset() : removal.at();
      if (removed.containsKey(removal)) {
        removed.get(removal).marks(at).forEach(mark -> RemovalMarks.put(mark, marks));
      }
      if (isNew && removal.tombstone() > head.sweptTo()) {
        var stored = new EntityRemoval(removal.after(), removal.tombstone(), at);
        change.put(keys.removal(removal.tombstone()), stored.encode());
      }
    }
    change.addAll(marks.build());
    deleteRemovalsUpTo(head.sweptTo(), change);
  }

  private void deleteRemovalsUpTo(long sweptTo, MutationBuilder change) {
    removals.stream()
        .filter(it -> it.at() != EntityRemoval.UNWRITTEN && it.tombstone() <= sweptTo)
        .forEach(it -> change.delete(keys.removal(it.tombstone())));
  }

  private void writeKeys(MutationBuilder change) {
    garbage.deleteIn(change);
    Invariant.check(
        head.sweptTo() <= Math.max(before.sweptTo(), head.deletedTo()),
        "a sweep to event %d must not pass the deleted events, which end at %d",
        head.sweptTo(),
        head.deletedTo());
    change.putHead(keys, head);
    writeHeldEvents(change);
    if (garbage.hasMore()) {
      change.put(keys.sweepMark(), new byte[0]);
      // Delete the mark only if it exists. Some queries scan the range of the sweep marks for each
      // page of events (see FeedScan), and would have to skip the needless RocksDB tombstone each
      // time.
    } else if (isMarked) {
      change.delete(keys.sweepMark());
    }
  }

  private void writeHeldEvents(MutationBuilder change) {
    var next = head.hasUnswept() ? held.after(head.sweptTo()) : HeldEvents.NONE;
    if (head.hasUnswept() && head.deletedTo() > before.deletedTo()) {
      next = next.with(new HeldEvents.Step(head.deletedTo(), change.nextOffset()));
    }
    if (!next.equals(held) && next.steps().isEmpty()) {
      change.delete(keys.holdMark());
    } else if (!next.equals(held)) {
      change.put(keys.holdMark(), next.encode());
    }
    if (!held.steps().isEmpty() && head.sweptTo() != before.sweptTo()) {
      var micros =
          Offsets.microsOf(change.lastOffset()) - Offsets.microsOf(held.steps().get(0).deletion());
      change.delete(EarlierDeletion.key(Slices.sliceOf(id), Duration.ofMillis(micros / 1000)));
    }
  }
}
