package io.pekkoraft.internal.ops.repair;

import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.ops.repair.RepairReport.Change;
import io.pekkoraft.internal.ops.repair.RepairReport.Status;
import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.EntityInventory;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import io.pekkoraft.internal.store.schema.FeedTopic;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Determines how a repair, that is, an operator's deletion of data or replacement of an event,
 * would affect the recovery of an entity and the projections that read its events. {@link
 * CleanupRun} and {@link EventReplacement} use this class to build their {@link RepairReport}.
 *
 * <p>The event store itself would accept a harmful deletion, and the harm would show only at the
 * entity's next recovery, perhaps weeks later. For example, suppose that an entity has a snapshot
 * at sequence number 100, and that its events up to 100 have been deleted. Deleting that snapshot
 * is harmful, because nothing else holds the entity's state.
 *
 * <p>The checks return <em>risks</em>: sentences that describe such harm, and that cause the change
 * to be rejected unless the operator forces it. The class also collects <em>notes</em>, which only
 * inform the operator, for example about where the old data remains.
 *
 * <p>The list of projections is read once, in the constructor. The constructor and the checks
 * block. This class is not thread-safe.
 */
final class RepairImpact {
  /**
   * True if the application's default snapshot store is a plugin that is not part of this library,
   * so that a repair cannot inspect or delete its snapshots.
   */
  final boolean hasOtherSnapshotStore;

  private final EntityChanges store;
  private final PayloadCodec codec;
  private final List<ProjectionState> projections;
  private final Set<String> notes = new LinkedHashSet<>();

  RepairImpact(ActorSystem<?> system, EntityChanges store) {
    var config = system.settings().config();
    var plugin = config.getString("pekko.persistence.snapshot-store.plugin");
    this.hasOtherSnapshotStore =
        !Set.of("", "pekko.persistence.no-snapshot-store").contains(plugin)
            && !config.getString(plugin + ".class").startsWith("io.pekkoraft.");
    this.store = store;
    this.codec = new PayloadCodec(system);
    this.projections =
        store.await(ProjectionCalls.list(store.client(), /* mayBeStale= */ false, store.timeout()));
  }

  void note(String sentence) {
    notes.add(sentence);
  }

  RepairReport report(List<Change> changes) {
    return new RepairReport(changes, List.copyOf(notes));
  }

  static Change change(
      EntityInventory entity, String description, List<String> risks, Set<RepairOption> options) {
    var status =
        risks.isEmpty() || options.contains(RepairOption.FORCE) ? Status.PLANNED : Status.REFUSED;
    return new Change(
        Namespace.local(entity.id()), entity.version(), status, description, List.copyOf(risks));
  }

  static Change ended(Change planned, Status status) {
    return new Change(
        planned.id(), planned.version(), status, planned.description(), planned.risks());
  }

  /**
   * Returns the risks of deleting the entity's snapshots with sequence numbers from {@code from} to
   * {@code to}, inclusive. There is no risk unless the range includes the newest snapshot, because
   * a recovery normally loads only that snapshot.
   */
  List<String> ofDeletingSnapshots(EntityInventory entity, long from, long to) {
    var newest = entity.newestSnapshot(Long.MAX_VALUE).filter(it -> from <= it && it <= to);
    if (newest.isEmpty()) {
      return List.of();
    }
    // Look for a snapshot whose state does not come from events in this store, so that no replay
    // can reconstruct it. There are two cases. Either the snapshot's sequence number is above that
    // of the last event, or it equals erasedAt. erasedAt is the sequence number that the last
    // deletion of the whole entity has used up, or 0. A snapshot with that number precedes the
    // first event.
    var withoutEvents =
        entity.snapshotsIn(from, to).stream()
            .filter(it -> it > entity.highest() || it == entity.erasedAt())
            .findFirst();
    if (withoutEvents.isPresent()) {
      return List.of(
          "After this change, the entity could not recover: this store has no events for snapshot "
              + withoutEvents.get()
              + ".");
    }
    var kept = entity.newestSnapshot(from - 1);
    var gap = lastGap(entity.id(), kept.orElse(0L), newest.get());
    if (gap > kept.orElse(0L)) {
      return List.of(
          "After this change, the entity could not recover without event "
              + gap
              + ", which is missing. This is harmless if the write of that event was rejected.");
    }
    return ofRecovering(entity, kept, entity.firstEvent());
  }

  /**
   * Returns the last gap (a sequence number that has no event) up to {@code to}. If there is no gap
   * above {@code after}, the result is at most {@code after}.
   *
   * <p>An inspection reads backward, and reports a gap only if it finds an earlier event in its
   * range. The range therefore starts at 1, so that a gap directly after {@code after} is detected
   * too. An inspection also stops at a size limit, so a long history needs several inspections.
   */
  private long lastGap(String id, long after, long to) {
    var end = to;
    var step = to;
    while (end > after) {
      var inspected = inspect(id, 1, end);
      if (inspected.lastGap() > 0 || inspected.unreadTo() == 0) {
        return inspected.lastGap();
      }
      // The inspection does not say at which sequence number it has stopped. Find a number of
      // events that fits into the limit, which the inspection must therefore have passed.
      step = Math.min(step, end);
      while (step > 1 && inspect(id, end - step + 1, end).unreadTo() > 0) {
        step /= 2;
      }
      end -= step;
      step *= 2;
    }
    return 0;
  }

  private EntityInventory inspect(String id, long from, long to) {
    return store.await(store.ask(new Inspect(id, new SequenceRange(from, to))));
  }

  /**
   * Returns the risks for the recovery of an entity that would be left with the given snapshot and
   * events. The recovery is at risk if events are missing between the snapshot and {@code
   * firstEvent}, or if the snapshot cannot be deserialized.
   *
   * @param snapshot the sequence number of the newest snapshot that would remain, or empty if no
   *     snapshot would remain
   * @param firstEvent the sequence number of the first event that would remain, or the next
   *     sequence number if no event would remain
   */
  List<String> ofRecovering(EntityInventory entity, Optional<Long> snapshot, long firstEvent) {
    var needed = snapshot.orElse(entity.erasedAt()) + 1;
    if (needed < firstEvent) {
      return List.of(
          "After this change, the entity could not recover without "
              + CleanupRun.describe(needed, firstEvent - 1)
              + ".");
    }
    return snapshot
        .flatMap(
            it -> store.await(store.ask(new LoadSnapshot(entity.id(), SnapshotCriteria.upTo(it)))))
        .flatMap(it -> whyUnreadable(it.payload()))
        .map(reason ->
            List.of(
                "After this change, the entity could not recover from snapshot "
                    + snapshot.get()
                    + ": "
                    + reason))
        .orElse(List.of());
  }

  Optional<String> whyUnreadable(Payload payload) {
    try {
      ApplicationCode.call(() -> codec.decode(payload));
      return Optional.empty();
    } catch (ApplicationFailure e) {
      return Optional.of(e.getMessage());
    }
  }

  /**
   * Adds a note for each projection that may read the given events, because the projection may keep
   * results that it has computed from the old data. A projection that has not processed the events
   * yet is not reported as a risk, because the store retains deleted events for such a projection,
   * although only for a limited time.
   *
   * @param withState true to also add a note for the projections that read the entity's durable
   *     state
   */
  void noteProjections(EntityInventory entity, SequenceRange events, boolean withState) {
    if (projections.isEmpty() || !entity.hasData()) {
      return;
    }
    var inFeeds = store.await(store.ask(new Inspect(entity.id(), events)));
    for (var projection : projections) {
      if (SourcePositions.of(projection).stream()
          .map(Position::feed)
          .anyMatch(feed -> (withState || !feed.isOfStates()) && isIn(inFeeds, feed))) {
        var kind = projection.view().isPresent() ? "View " : "Projection ";
        note(kind + projection.name() + " may keep what it has computed from the old data.");
      }
    }
  }

  /**
   * Returns the risks of replacing an event for the views that have already applied it, and that
   * would therefore disagree with the entity.
   */
  List<String> ofReplacing(EntityInventory entity, long sequenceNr, long offset) {
    var event = inspect(entity.id(), sequenceNr, sequenceNr);
    return projections.stream()
        .filter(projection ->
            projection.live().stream()
                .filter(build -> build.view().isPresent())
                .flatMap(build -> SourcePositions.of(build).stream())
                .filter(it -> !it.feed().isOfStates() && isIn(event, it.feed()))
                .anyMatch(it -> it.offset().orElse(Long.MAX_VALUE) >= offset))
        .map(it ->
            "View "
                + it.name()
                + " keeps what it has computed from the old payload. If the edit affects the view,"
                + " run `pekko-raft ctl rebuild "
                + it.name()
                + "` after the replacement.")
        .toList();
  }

  private boolean isIn(EntityInventory entity, Feed feed) {
    var isInDoubt = feed.kind() == Feed.Kind.EVENTS_BY_TAG && entity.unreadTo() > 0;
    return feed.contains(Slices.sliceOf(entity.id()))
        && store.namespace().contains(feed.name())
        && (isInDoubt
            || entity.lastOffsets().containsKey(new FeedTopic(feed.kind(), feed.name()).hash()));
  }
}
