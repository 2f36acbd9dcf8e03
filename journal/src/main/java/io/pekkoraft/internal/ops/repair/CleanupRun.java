package io.pekkoraft.internal.ops.repair;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.ops.repair.CleanupScope.Data;
import io.pekkoraft.internal.ops.repair.RepairReport.Change;
import io.pekkoraft.internal.ops.repair.RepairReport.Status;
import io.pekkoraft.internal.store.EntityInventory;
import io.pekkoraft.internal.store.EventRequest.Prune;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.client.IdListing;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Previews and applies a cleanup, which is an operator's deletion of the events, snapshots or whole
 * entities that a {@link CleanupScope} selects. The work is done page by page. No state is kept
 * between two calls, so any node can serve the next page. The methods block.
 *
 * <p>The application keeps running while the operator reads the preview, so the preview can become
 * outdated. The preview therefore reports a <em>version</em> for each entity, which normally
 * changes when the entity is written, and {@link #apply(Map)} checks everything again. For example,
 * a preview plans to delete a shopping cart that has been idle for a year, and the customer then
 * adds an item. The cart's version has changed, so the cart is kept and reported as skipped.
 */
public final class CleanupRun {
  /** The maximum number of persistence ids in one page of {@link #preview} or {@link #applyAll}. */
  private static final int PAGE_SIZE = 500;

  /**
   * The number of characters of ids and versions after which {@link #applyAll} starts a new page.
   * The value is small enough that a page fits into the body of an HTTP request, even if JSON has
   * to escape the characters.
   */
  private static final int PAGE_CHARS = 5000;

  private final CleanupScope cleanup;
  private final EntityChanges store;
  private final BiConsumer<List<EntityInventory>, Duration> requireUnused;
  private final ActorSystem<?> system;
  private final ClusterClock clock;

  /**
   * One page of a preview.
   *
   * @param next the argument of {@link #preview} for the next page, or empty if this is the last
   *     page
   */
  public record Page(RepairReport report, Optional<String> next) {}

  /**
   * Creates a run for the given cleanup.
   *
   * @param requireUnused a check that must throw an {@link IllegalStateException} if the
   *     application may be using any of the given entities. The run calls it with a timeout when a
   *     deletion of entities by prefix is previewed or applied. The run omits the check if the
   *     cleanup has the option {@code IN_USE} (which allows deleting entities that are in use) or
   *     {@code ONLY_EMPTY} (which selects only ids that have no data left)
   */
  public CleanupRun(
      ActorSystem<?> system,
      CleanupScope cleanup,
      EntityChanges store,
      BiConsumer<List<EntityInventory>, Duration> requireUnused) {
    this.cleanup = cleanup;
    this.store = store;
    this.requireUnused = requireUnused;
    this.system = system;
    this.clock = ClusterClock.get(system);
    if (deletesManyEntities() && cleanup.id().isEmpty() && cleanup.minAge().isEmpty()) {
      throw new IllegalStateException(
          "The empty prefix would delete all entities. Give a prefix or an age.");
    }
  }

  /** Fetches all pages of a preview, and combines them into one report. */
  public static RepairReport previewAll(Function<Optional<String>, Page> preview) {
    var reports = new ArrayList<RepairReport>();
    var after = Optional.<String>empty();
    do {
      var page = preview.apply(after);
      reports.add(page.report());
      after = page.next();
    } while (after.isPresent());
    return RepairReport.of(reports);
  }

  /**
   * Applies the planned changes of a preview, page by page. The returned report also includes the
   * changes that the preview had rejected.
   */
  public static RepairReport applyAll(
      RepairReport preview, Function<Map<String, String>, RepairReport> apply) {
    var reports =
        new ArrayList<>(List.of(new RepairReport(preview.with(Status.REFUSED), List.of())));
    for (var left = preview.with(Status.PLANNED).iterator(); left.hasNext(); ) {
      var versions = new LinkedHashMap<String, String>();
      for (var chars = 0; left.hasNext() && chars < PAGE_CHARS && versions.size() < PAGE_SIZE; ) {
        var change = left.next();
        versions.put(change.id(), change.version());
        chars += change.id().length() + change.version().length();
      }
      reports.add(apply.apply(versions));
    }
    return RepairReport.of(reports);
  }

  public Page preview(Optional<String> after) {
    if (!cleanup.byPrefix()) {
      return new Page(previewOf(List.of(cleanup.id())), Optional.empty());
    }
    var listing =
        IdListing.of(
            store.client(), store.timeout(), store.namespace(), cleanup.id(), this::isStored);
    var step = store.await(listing.step(after, PAGE_SIZE));
    return new Page(previewOf(step.localIds()), step.next());
  }

  private RepairReport previewOf(List<String> ids) {
    var consequences = new RepairImpact(system, store);
    var changes = inspect(ids).stream().flatMap(it -> plan(it, consequences).stream()).toList();
    return consequences.report(changes);
  }

  /**
   * Applies the cleanup to the given entities. An entity whose version has changed since the
   * preview is skipped.
   *
   * @param versions the version that the preview reported for each entity, by persistence id
   * @throws OutcomeUnknown if, for example, a request to the store has failed, but some or all of
   *     the changes may have been made
   */
  public RepairReport apply(Map<String, String> versions) {
    var consequences = new RepairImpact(system, store);
    var results = new ArrayList<CompletionStage<Change>>();
    for (var entity : inspect(versions.keySet())) {
      var id = Namespace.local(entity.id());
      if (entity.version().equals(versions.get(id))) {
        plan(entity, consequences).ifPresent(change -> results.add(apply(entity, change)));
      } else {
        results.add(
            completedStage(new Change(id, entity.version(), Status.SKIPPED, "", List.of())));
      }
    }
    try {
      return consequences.report(store.await(CompletionStages.all(results)));
    } catch (RaftException failure) {
      // If the call consists of several writes, some of them may have succeeded, even if the
      // exception states that nothing was changed. After such an exception, the command-line tool
      // would retry the page on another node, which could see new versions for the changed entities
      // and wrongly report them as skipped. Report an unknown outcome instead. With RESET_NUMBERS,
      // even one entity can need two writes: the deletion and the reset of its sequence numbers.
      var hasSeveralWrites = results.size() > 1 || has(RepairOption.RESET_NUMBERS);
      if (hasSeveralWrites) {
        throw new OutcomeUnknown(
            "The cleanup may have made some of its changes. Run it again to see what is left. "
                + failure.getMessage());
      }
      throw failure;
    }
  }

  private CompletionStage<Change> apply(EntityInventory entity, Change change) {
    if (change.status() == Status.REFUSED) {
      return completedStage(change);
    }
    CompletionStage<Boolean> result =
        switch (cleanup.data()) {
          case ENTITIES -> deleteEntity(entity, change.id());
          case EVENTS -> store.tryToWrite(change.description(), ofEvents(entity));
          case SNAPSHOTS -> deleteSnapshots(entity, change);
        };
    return result.thenApply(
        isDone -> RepairImpact.ended(change, isDone ? Status.DONE : Status.SKIPPED));
  }

  /**
   * Creates the request that deletes the selected events of an entity. If the entity has a
   * snapshot, the request names the newest one, which the entity will need in order to recover, and
   * fails if that snapshot no longer exists.
   */
  private Prune ofEvents(EntityInventory entity) {
    return new Prune(
        entity.id(),
        Optional.empty(),
        entity.newestSnapshot(Long.MAX_VALUE),
        lastEvent(entity) + 1,
        entity.repairedAt());
  }

  /**
   * Deletes the selected snapshots of an entity, and returns false if a concurrent change has
   * prevented the deletion. The store may need several batches to delete many snapshots, and a
   * later batch can fail with a conflict after earlier batches have succeeded. If several snapshots
   * were selected, this method therefore checks after a conflict that all of them still exist, and
   * fails with {@link OutcomeUnknown} otherwise.
   */
  private CompletionStage<Boolean> deleteSnapshots(EntityInventory entity, Change change) {
    var planned = entity.snapshotsIn(cleanup.from(), lastSnapshot());
    return store
        .tryToWrite(change.description(), ofSnapshots(entity))
        .thenCompose(isDone ->
            isDone || planned.size() == 1
                ? completedStage(isDone)
                : requireSnapshots(change.id(), planned).thenApply(kept -> false));
  }

  private CompletionStage<Void> requireSnapshots(String id, List<Long> planned) {
    return store
        .inspect(id)
        .handle((now, failure) -> {
          if (failure != null
              || !Set.copyOf(now.snapshotsIn(cleanup.from(), lastSnapshot()))
                  .containsAll(planned)) {
            throw new OutcomeUnknown(
                id
                    + " was changed meanwhile, and the cleanup may have deleted some of its"
                    + " snapshots. Run it again to see what is left.");
          }
          return null;
        });
  }

  private Prune ofSnapshots(EntityInventory entity) {
    long to = entity.newestSnapshot(lastSnapshot()).orElseThrow();
    var kept =
        entity
            .newestSnapshot(Long.MAX_VALUE)
            .filter(newest -> newest > to)
            .or(() -> entity.newestSnapshot(cleanup.from() - 1));
    return new Prune(
        entity.id(),
        Optional.of(SnapshotCriteria.between(cleanup.from(), to)),
        kept,
        entity.firstEvent(),
        entity.repairedAt());
  }

  private CompletionStage<Boolean> deleteEntity(EntityInventory entity, String id) {
    return store
        .tryToDelete(
            entity,
            Optional.of(entity.version()),
            /* keepsState= */ false,
            /* isRemoval= */ !cleanup.byPrefix())
        .thenCompose(isDone -> {
          var resets = isDone && has(RepairOption.RESET_NUMBERS);
          return store
              .reset(id, resets, resets)
              .thenApply(done -> isDone)
              .exceptionallyCompose(failure -> failedStage(explainReset(id, failure)));
        });
  }

  /**
   * Converts a conflict during the reset of a deleted entity's sequence numbers (see {@link
   * RepairOption#RESET_NUMBERS}) into an exception that explains the situation. Such a conflict
   * normally means that the entity has been written again since its deletion. The original conflict
   * would suggest that the entity was left unchanged, although it has been deleted.
   */
  private static Throwable explainReset(String id, Throwable failure) {
    return ExceptionCauses.unwrapped(failure) instanceof SequenceConflict conflict
        ? new IllegalStateException(
            id
                + " was deleted, but its sequence numbers are not reset, because the entity was"
                + " written again after the deletion.",
            conflict)
        : failure;
  }

  /**
   * Returns true if the entity exists. With the option {@code RESET_NUMBERS}, it also returns true
   * if a sequence number or revision remains from an earlier deletion of the entity.
   */
  private boolean isStored(IdSummary id) {
    return id.exists()
        || has(RepairOption.RESET_NUMBERS) && id.highestSequenceNr() + id.revision() > 0;
  }

  private List<EntityInventory> inspect(Collection<String> ids) {
    var selected =
        ids.stream()
            .filter(
                id -> cleanup.byPrefix() ? id.startsWith(cleanup.id()) : id.equals(cleanup.id()));
    var entities = store.await(CompletionStages.all(selected.map(store::inspect).toList()));
    if (deletesManyEntities() && !has(RepairOption.IN_USE)) {
      requireUnused.accept(entities, store.timeout());
    }
    return entities;
  }

  private boolean deletesManyEntities() {
    return cleanup.byPrefix() && cleanup.data() == Data.ENTITIES && !has(RepairOption.ONLY_EMPTY);
  }

  /**
   * Returns true if the entity has data that was written less than {@code age} ago, according to
   * its timestamps.
   *
   * <p>The current time is taken as the earlier of two times that {@link ClusterClock} provides.
   * The cluster time is the time on which a majority of the nodes agrees. The baseline time
   * normally follows a jump of the clocks only 15 minutes later. As a result, a recent forward jump
   * normally does not make entities look older than they are.
   */
  public static boolean isYoungerThan(Duration age, EntityInventory entity, ClusterClock clock) {
    var now = clock.now();
    var millis = Math.min(now.micros(), now.baselineMicros()) / 1000 - entity.writtenAt();
    return entity.hasData() && Duration.ofMillis(millis).compareTo(age) < 0;
  }

  /**
   * Returns the change that the cleanup would make to an entity, or empty if the cleanup does not
   * select the entity or the entity has nothing to delete.
   */
  private Optional<Change> plan(EntityInventory entity, RepairImpact consequences) {
    if (!isStored(entity.summary())
        || has(RepairOption.ONLY_EMPTY) && entity.hasData()
        || cleanup.minAge().filter(age -> isYoungerThan(age, entity, clock)).isPresent()) {
      return Optional.empty();
    }
    var parts = parts(entity);
    if (parts.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        RepairImpact.change(
            entity,
            "delete " + String.join(", ", parts),
            risks(entity, consequences),
            cleanup.options()));
  }

  private List<String> parts(EntityInventory entity) {
    var parts = new ArrayList<String>();
    if (entity.firstEvent() <= lastEvent(entity)) {
      parts.add(describe(entity.firstEvent(), lastEvent(entity)));
    }
    var snapshots = entity.snapshotsIn(cleanup.from(), lastSnapshot());
    if (cleanup.data() != Data.EVENTS && !snapshots.isEmpty()) {
      parts.add(describe(snapshots));
    }
    if (cleanup.data() == Data.ENTITIES) {
      if (entity.hasState()) {
        parts.add("the durable state");
      }
      parts.add(
          has(RepairOption.RESET_NUMBERS)
              ? "the id with its sequence number and revision"
              : "its entry in the list of ids");
    }
    return parts;
  }

  static String describe(long firstEvent, long lastEvent) {
    return firstEvent == lastEvent
        ? "event " + firstEvent
        : "events " + firstEvent + " to " + lastEvent;
  }

  static String describe(List<Long> snapshots) {
    return snapshots.size() == 1
        ? "snapshot " + snapshots.get(0)
        : snapshots.size()
            + " snapshots from "
            + Collections.min(snapshots)
            + " to "
            + snapshots.get(0);
  }

  /**
   * Returns the risks of applying the cleanup to an entity, and adds notes about its other effects
   * to {@code consequences}. A risk describes possible harm, such as that the entity could no
   * longer recover. A change that has a risk is rejected unless the operator forces it, whereas a
   * note only informs the operator.
   */
  private List<String> risks(EntityInventory entity, RepairImpact consequences) {
    var risks = new ArrayList<String>();
    switch (cleanup.data()) {
      case ENTITIES -> {
        consequences.note(EventReplacement.RUNNING_ACTOR);
        consequences.note("Rows of views stay, unless a handler or `ctl delete-row` deletes them.");
        consequences.noteProjections(entity, SequenceRange.ALL, entity.hasState());
        if (consequences.hasOtherSnapshotStore) {
          consequences.note(
              "Snapshots in the application's default snapshot store, which is not part of Pekko"
                  + " Raft, are not deleted, and entities still recover from them.");
          if (cleanup.byPrefix() && !entity.hasData()) {
            risks.add(
                "The entity looks empty, but may have a snapshot in the application's default"
                    + " snapshot store, which is not part of Pekko Raft.");
          }
        }
      }
      case EVENTS -> {
        consequences.note("Snapshots and running actors still include the deleted events.");
        var last = lastEvent(entity);
        risks.addAll(
            consequences.ofRecovering(entity, entity.newestSnapshot(Long.MAX_VALUE), last + 1));
        consequences.noteProjections(entity, new SequenceRange(1, last), /* withState= */ false);
      }
      case SNAPSHOTS -> {
        if (entity.newestSnapshot(lastSnapshot()).equals(entity.newestSnapshot(Long.MAX_VALUE))) {
          consequences.note(EventReplacement.RUNNING_ACTOR);
        }
        risks.addAll(consequences.ofDeletingSnapshots(entity, cleanup.from(), lastSnapshot()));
      }
    }
    return risks;
  }

  private long lastEvent(EntityInventory entity) {
    return switch (cleanup.data()) {
      case ENTITIES -> entity.highest();
      case EVENTS ->
          Math.min(
              entity.highest(),
              cleanup.to().or(() -> entity.newestSnapshot(Long.MAX_VALUE)).orElse(0L));
      case SNAPSHOTS -> 0;
    };
  }

  private long lastSnapshot() {
    return cleanup.to().orElse(Long.MAX_VALUE);
  }

  private boolean has(RepairOption option) {
    return cleanup.options().contains(option);
  }
}
