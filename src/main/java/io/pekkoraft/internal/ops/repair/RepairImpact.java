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
 * Finds out what changes mean for recoveries and projections. The checks return the risks, and
 * collect notes on what stays. It knows the projections as they were at its creation. The methods
 * block. Not thread-safe.
 *
 * <p>The store itself would accept a harmful deletion, and the harm would show only at the entity's
 * next recovery, perhaps weeks later. Example: an entity has a snapshot at 100, and its events up
 * to 100 are deleted. Deleting that snapshot is a risk, because nothing else holds its state.
 */
final class RepairImpact {
  /** Whether the application's default snapshot store is a plugin that a repair can't reach. */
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

  /** Only the loss of the newest snapshot changes a recovery. */
  List<String> ofDeletingSnapshots(EntityInventory entity, long from, long to) {
    var newest = entity.newestSnapshot(Long.MAX_VALUE).filter(it -> from <= it && it <= to);
    if (newest.isEmpty()) {
      return List.of();
    }
    // A snapshot before the first event has a state that the application has brought from
    // elsewhere.
    var withoutEvents =
        entity.snapshotsIn(from, to).stream()
            .filter(it -> it > entity.highest() || it == entity.erasedAt())
            .findFirst();
    if (withoutEvents.isPresent()) {
      return List.of(
          "It could not recover: this store has no events for snapshot "
              + withoutEvents.get()
              + ".");
    }
    var kept = entity.newestSnapshot(from - 1);
    // The scan begins at the first event, so that it also sees a gap directly after the snapshot.
    var gap =
        store
            .await(store.ask(new Inspect(entity.id(), new SequenceRange(1, newest.get()))))
            .lastGap();
    if (gap > kept.orElse(0L)) {
      return List.of(
          "It could not recover without event " + gap + ", unless that write was rejected.");
    }
    return ofRecovering(entity, kept, entity.firstEvent());
  }

  /** For an entity that would be left with a snapshot, and with the events from a number on. */
  List<String> ofRecovering(EntityInventory entity, Optional<Long> snapshot, long firstEvent) {
    var needed = snapshot.orElse(entity.erasedAt()) + 1;
    if (needed < firstEvent) {
      return List.of(
          "It could not recover without " + CleanupRun.describe(needed, firstEvent - 1) + ".");
    }
    return snapshot
        .flatMap(
            it -> store.await(store.ask(new LoadSnapshot(entity.id(), SnapshotCriteria.upTo(it)))))
        .flatMap(it -> whyUnreadable(it.payload()))
        .map(
            reason ->
                List.of("It could not recover from snapshot " + snapshot.get() + ": " + reason))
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
   * Notes the projections that read these events, or the state. It is no risk if they are behind,
   * because deleted events wait for them.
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

  private boolean isIn(EntityInventory entity, Feed feed) {
    var isInDoubt = feed.kind() == Feed.Kind.EVENTS_BY_TAG && entity.unreadTo() > 0;
    return feed.contains(Slices.sliceOf(entity.id()))
        && store.namespace().contains(feed.name())
        && (isInDoubt
            || entity.lastOffsets().containsKey(new FeedTopic(feed.kind(), feed.name()).hash()));
  }
}
