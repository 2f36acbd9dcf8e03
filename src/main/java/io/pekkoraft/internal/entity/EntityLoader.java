package io.pekkoraft.internal.entity;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.common.util.ApplicationCode;
import io.pekkoraft.internal.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.eventstore.EventPage;
import io.pekkoraft.internal.eventstore.EventRequest.Load;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.Loaded;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.sharding.Entity;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.Done;

/**
 * Loads an entity once: creates an {@link EntityInstance}, and gives it the snapshot and the later
 * events, one page at a time. A load is complete or it fails.
 */
final class EntityLoader {
  private static final Duration SLOW_LOAD = Duration.ofMillis(500);

  /** With fewer events, a load is slow for a reason that snapshots do not remove. */
  private static final int MIN_EVENTS_FOR_ADVICE = 100;

  /**
   * A group reads larger snapshots one at a time for each type. The store reads them faster than
   * they are deserialized, so they would fill the heap after a leader change.
   */
  private static final int SMALL_SNAPSHOT_BYTES = 64 << 10;

  /** Completes when the serialized snapshot is no longer needed. */
  private final CompletableFuture<Done> restored = new CompletableFuture<>();

  private final Entity<?> type;
  private final String id;
  private final EntityEnvironment environment;
  private final Consumer<EntityInstance<?, ?, ?>> onLoaded;
  private final Consumer<Throwable> onFailure;
  private EntityInstance<?, ?, ?> instance;
  private long replayStartNanos;

  EntityLoader(
      Entity<?> type,
      String persistenceId,
      EntityEnvironment environment,
      Consumer<EntityInstance<?, ?, ?>> onLoaded,
      Consumer<Throwable> onFailure) {
    this.type = type;
    this.id = persistenceId;
    this.environment = environment;
    this.onLoaded = onLoaded;
    this.onFailure = onFailure;
  }

  void start() {
    load(EntityInstance::snapshotCriteria);
  }

  private void load(Function<EntityInstance<?, ?, ?>, SnapshotCriteria> selection) {
    SnapshotCriteria criteria;
    try {
      instance = ApplicationCode.call(() -> EntityInstance.create(type, id, environment));
      criteria = ApplicationCode.call(() -> selection.apply(instance));
    } catch (ApplicationFailure e) {
      fail(
          new CommandFailed("Entity " + id + " can't be created: " + e.getMessage(), e.getCause()));
      return;
    }
    environment.read(
        new Load(id, criteria, SMALL_SNAPSHOT_BYTES),
        this::begin,
        failure -> {
          if (failure instanceof CommandRefused refused
              && refused.reason() == CommandRefused.Reason.TOO_LARGE) {
            environment.largeLoads().run(type.typeKey().name(), () -> loadLarge(criteria));
          } else {
            readFailed(failure);
          }
        });
  }

  private CompletionStage<Done> loadLarge(SnapshotCriteria criteria) {
    environment.read(new Load(id, criteria), this::begin, this::readFailed);
    return restored;
  }

  private void begin(Loaded loaded) {
    var page = loaded.page();
    if (page.deletedTo()
        > loaded.snapshot().map(SnapshotRecord::sequenceNr).orElse(page.erasedAt())) {
      fail(
          new CommandRefused(
              CommandRefused.Reason.RECOVERY_FAILED,
              "Entity "
                  + id
                  + " can't be loaded, so its commands are refused: its events up to "
                  + page.deletedTo()
                  + " are deleted, and recovery() selects no snapshot that includes them. Let it"
                  + " select the latest snapshot, or delete the entity."));
      return;
    }
    replayStartNanos = environment.nanoTime().getAsLong();
    replay(loaded.snapshot(), page);
  }

  private void replay(Optional<SnapshotRecord> snapshot, EventPage page) {
    try {
      ApplicationCode.call(
          () -> {
            snapshot.ifPresent(instance::restore);
            restored.complete(Done.done());
            instance.replay(page);
            return null;
          });
    } catch (ApplicationFailure e) {
      // Unlike Pekko, never ignore a snapshot that stands for deleted events.
      if (!restored.isDone()
          && environment.isSnapshotOptional()
          && page.deletedTo() == page.erasedAt()) {
        loadWithoutSnapshot(e);
        return;
      }
      fail(
          new CommandRefused(
              CommandRefused.Reason.RECOVERY_FAILED,
              "Entity "
                  + id
                  + " can't be loaded at sequence number "
                  + instance.sequenceNr()
                  + ", so its commands are refused. No data is lost. Deploy code that can read and"
                  + " apply its events and its snapshot, for example with an event adapter: "
                  + e.getMessage(),
              e.getCause()));
      return;
    }
    if (page.hasMore()) {
      readPage(page.nextSequenceNr());
    } else {
      reportIfSlow();
      onLoaded.accept(instance);
    }
  }

  private void loadWithoutSnapshot(ApplicationFailure cause) {
    restored.complete(Done.done());
    environment.report(
        type,
        EntityLog.Problem.SNAPSHOT_FAILED,
        "The snapshot of entity "
            + id
            + " can't be read, so all its events are replayed: "
            + cause.getMessage(),
        cause.getCause());
    load(created -> SnapshotCriteria.NONE);
  }

  private void readPage(long from) {
    environment.read(
        new Replay(id, from, Long.MAX_VALUE, Long.MAX_VALUE),
        page -> {
          if (page.deletedTo() >= from || page.highestSequenceNr() < from) {
            onFailure.accept(
                new SequenceConflict("Events of " + id + " were deleted during its replay."));
          } else {
            replay(Optional.empty(), page);
          }
        },
        this::readFailed);
  }

  private void reportIfSlow() {
    var took = Duration.ofNanos(environment.nanoTime().getAsLong() - replayStartNanos);
    if (instance.replayedEvents() >= MIN_EVENTS_FOR_ADVICE && took.compareTo(SLOW_LOAD) >= 0) {
      environment.report(
          type,
          EntityLog.Problem.SLOW_LOAD,
          "Loading entity "
              + id
              + " took "
              + took.toMillis()
              + " ms, because "
              + instance.replayedEvents()
              + " events were replayed. To save snapshots, override retentionCriteria(), for"
              + " example with RetentionCriteria.snapshotEvery(100, 2).",
          null);
    }
  }

  private void readFailed(Throwable failure) {
    if (failure instanceof CommandRefused refused
        && refused.reason() == CommandRefused.Reason.RECOVERY_FAILED) {
      fail(refused);
    } else {
      giveUp(failure);
    }
  }

  private void fail(RaftException failure) {
    environment.report(
        type, EntityLog.Problem.LOAD_FAILED, failure.getMessage(), failure.getCause());
    giveUp(failure);
  }

  private void giveUp(Throwable failure) {
    restored.complete(Done.done());
    onFailure.accept(failure);
  }
}
