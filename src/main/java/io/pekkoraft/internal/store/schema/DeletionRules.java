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
 * Deletes events or a whole entity. The new {@link EntityHead} hides the data at once. The same
 * batch removes as many keys as fit. If keys are left, it sets a sweep mark, and this writer or a
 * later one sweeps them batch by batch, between the other requests of the id.
 *
 * <p>The sweep stops at the first event that a projection still needs ({@link DeletionHolds}). The
 * id then gets {@link HeldEvents} instead of a sweep mark, and the writer comes back to it later.
 *
 * <p>A sweep leaves marks for the projections that have not read the events: {@link RemovalMarks}
 * for a {@link EntityRemoval}, and {@link DeletionMarks} for any other deletion.
 *
 * <p>Keys are deleted one by one: each event has index keys elsewhere, and range deletions slow
 * down RocksDB's reads.
 */
final class DeletionRules {
  private final String id;
  private final Keys keys;
  private final EntityHead before;
  private final ReadHandle handle;
  private final KeysToDelete garbage = new KeysToDelete();
  private final DeletionMarks deleted;
  private final boolean isMarked;

  /** The stored removals of the id, and the one that is being decided. */
  private final List<EntityRemoval> removals;

  /** What this batch sweeps of each removal. */
  private final Map<EntityRemoval, DeletionMarks> removed = new LinkedHashMap<>();

  private final HeldEvents held;
  private final Supplier<DeletionHolds> readHolds;

  /** Becomes the new head while the deletion is decided. */
  private EntityHead head;

  /** Null until it is needed. */
  private @Nullable DeletionHolds holds;

  /** The first event that the sweep has left for projections. */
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
      // Only a repetition passes, whose first attempt has raised the fence.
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

  /** Only the loss of the newest snapshot changes a recovery, and so outdates a running actor. */
  private RequestDecision<?> ofSnapshots(SnapshotCriteria criteria, Optional<Long> kept) {
    var deletion = SnapshotRules.delete(new DeleteSnapshots(id, criteria), handle);
    if (kept.filter(it -> it > criteria.maxSequenceNr()).isPresent()) {
      return deletion;
    }
    requireUnchanged(SnapshotRules.newestSequenceNr(keys, handle) <= criteria.maxSequenceNr());
    return asRepair(deletion);
  }

  /** Raises the fence in the last batch, since it would refuse the request's further batches. */
  private RequestDecision<Done> asRepair(RequestDecision<Done> deletion) {
    return change -> {
      deletion.applyTo(change);
      if (change.followUp() != MutationBuilder.FollowUp.REPEAT) {
        RepairFence.raise(keys, change);
      }
      return Done.done();
    };
  }

  /** Continues earlier deletions. It writes nothing if all that is left must stay. */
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

  /** The projections that have yet to learn that the durable state was deleted. */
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

  /** Leaves a tombstone, whose number makes an actor with the old state fail at its next write. */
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
        // The same for a durable state. Its readers also learn of the deletion by the tombstone.
        head = head.withRevision(head.revision() + 1);
        DurableStateRules.put(
            DurableStateRules.tombstone(id, head.revision(), DurableStateRules.ADMIN_WRITE_ID),
            state,
            change);
      }
      write(change);
      if (!request.keepsState() && request.repairedAt() != DeleteEntity.UNFENCED) {
        // The tombstone alone would accept the snapshot of an actor that counts ahead of it.
        RepairFence.raise(keys, change);
      }
      return head.highest();
    };
  }

  /** A number that is 0 already was reset by an earlier attempt. */
  RequestDecision<Done> reset(ResetNumbers request) {
    // The head hides the keys that are left, so they go first.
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
    // The head goes last, because it hides the keys that are left.
    head = garbage.hasMore() ? head.withRevision(0) : EntityHead.NONE;
    return change -> {
      change.delete(keys.state());
      writeKeys(change);
      deleteRemovalsUpTo(sweptTo, change);
      return !garbage.hasMore();
    };
  }

  /** The caller replaces or deletes the state's own key. */
  private void erase(Optional<DurableStateRules.Stored> state, boolean isRemoval) {
    // First, because only the first record is certain to be accepted, and no later sweep would find
    // these keys.
    garbage.offer(idEntry(), 0, dependentKeys(state));
    head = head.erased(SnapshotRules.newestSequenceNr(keys, handle));
    if (isRemoval) {
      removals.add(new EntityRemoval(before.deletedTo(), head.erasedAt(), EntityRemoval.UNWRITTEN));
    }
    collect();
  }

  private void collect() {
    if (head.hasUnswept()) {
      // Not from the first event: the store would have to pass all keys that are already deleted.
      // If the batch fills up, collectEvent lowers sweptTo again.
      var from = keys.event(head.sweptTo() + 1);
      head = head.withSweptTo(head.deletedTo());
      handle.scan(from, Keys.after(keys.event(head.deletedTo())), this::collectEvent);
      raisedMarks = deleted.raise(handle);
    }
    SnapshotRules.collect(keys, SnapshotCriteria.upTo(head.erasedAt() - 1), handle, garbage);
  }

  private boolean collectEvent(byte[] key, byte[] value) {
    var event = EventRules.Stored.decode(value);
    // An event that no earlier deletion names is deleted now, and so after all others.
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
          DeletionMark.UNKNOWN_OFFSET); // Their tags are unknown.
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
    } else if (isMarked) { // Each page of a feed would pass a needless deletion.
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
