package io.pekkoraft.internal.store.plugin.repair;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.EntityInventory;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.ResetNumbers;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the stored entities of one namespace (one tenant's part of the event store) without
 * involving their actors, and writes each change to the audit log. The public cleanup classes and
 * the operator's repair commands use this class. It does not check the impact of a change, such as
 * whether the entity can still recover afterward.
 *
 * <p>Methods that take an id expect the local persistence id, without the namespace. Each deletion
 * is based on an inspection of the entity, and includes the observed sequence number or revision in
 * its request, so that a delayed duplicate of the request normally cannot delete data that was
 * written later.
 *
 * <p>This class is thread-safe. Callbacks on the returned stages must not block.
 *
 * @param timeout the timeout for each request
 */
public record EntityChanges(EventClient client, Duration timeout, Namespace namespace) {
  private static final Logger AUDIT = LoggerFactory.getLogger("io.pekkoraft.audit");
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final int DELETE_ATTEMPTS = 10;
  private static final int MAX_TIMEOUTS_PER_WAIT = 10;
  private static final CompletionStage<Done> NOTHING = completedStage(Done.done());

  public <R> CompletionStage<R> ask(IdRequest<R> request) {
    return client.ask(request, timeout);
  }

  /**
   * Blocks until the stage completes, and returns its result. The wait is limited, because the
   * stage may never complete if the actor system terminates. The limit is ten times the request
   * timeout, since the stage may consist of several requests. It uses a JDK timer, which does not
   * depend on the actor system.
   *
   * @throws IllegalStateException if the stage fails with a {@link SequenceConflict}, normally
   *     because the entity was changed concurrently
   */
  public <R> R await(CompletionStage<R> requests) {
    try {
      return CompletionStages.await(
          SystemClock.JDK.orTimeout(
              requests.toCompletableFuture(), timeout.multipliedBy(MAX_TIMEOUTS_PER_WAIT)));
    } catch (SequenceConflict e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  /**
   * Writes {@code action} to the audit log, and then sends the request. The change is logged before
   * it takes effect, so that a crash cannot leave a change unlogged. A failure is logged as well.
   */
  public <R> CompletionStage<R> write(String action, IdRequest<R> request) {
    var id = PrintableText.line(request.persistenceId());
    AUDIT.info("Change of {}: {}.", id, action);
    return ask(request)
        .whenComplete((result, failure) -> {
          if (failure != null) {
            AUDIT.info(
                "Change of {} has failed: {}",
                id,
                PrintableText.line(ExceptionCauses.reasonOf(failure)));
          }
        });
  }

  public CompletionStage<EntityInventory> inspect(String id) {
    return ask(new Inspect(namespace.qualify(id)));
  }

  /**
   * Deletes the data that the entity currently has, and returns true if the entity existed. If a
   * concurrent write makes the deletion fail, the deletion is retried a limited number of times.
   *
   * @param keepsState true to delete only events and snapshots, as Pekko's cleanup does. In that
   *     case, a projection that starts after the deletion normally reports in its status that it
   *     has missed events. If false, the durable state is deleted too, and such a projection
   *     normally ignores the entity without a report
   */
  public CompletionStage<Boolean> deleteEntity(String id, boolean keepsState) {
    return deleteEntity(id, keepsState, 1);
  }

  private CompletionStage<Boolean> deleteEntity(String id, boolean keepsState, int attempt) {
    if (attempt > DELETE_ATTEMPTS) {
      throw new Overloaded(
          id
              + " was written to during each attempt to delete it. Stop sending commands to the"
              + " entity, and repeat the deletion.");
    }
    return inspect(id)
        .thenCompose(entity ->
            !entity.summary().exists()
                ? completedStage(attempt > 1)
                : tryToDelete(entity, Optional.empty(), keepsState, /* isRemoval= */ !keepsState)
                    .thenCompose(isDone ->
                        isDone ? completedStage(true) : deleteEntity(id, keepsState, attempt + 1)));
  }

  /**
   * Makes one attempt to delete an entity that has been inspected. Returns false if the store
   * detects that the entity has been written since the inspection.
   *
   * @param version the {@link EntityInventory#version} that the entity must still have, which also
   *     covers the newest snapshot and the durable state. If empty, the store compares the highest
   *     sequence number instead
   * @param keepsState true to keep the durable state, and to delete only events and snapshots
   * @param isRemoval true if projections that start later should normally ignore the entity. If
   *     false, they normally report the deleted events as missed if the store no longer retains
   *     these events
   */
  public CompletionStage<Boolean> tryToDelete(
      EntityInventory entity, Optional<String> version, boolean keepsState, boolean isRemoval) {
    var request =
        new DeleteEntity(
            entity.id(), entity.highest(), version, keepsState, entity.repairedAt(), isRemoval);
    return tryToWrite(
        keepsState ? "delete all events and snapshots" : "delete the entity", request);
  }

  /**
   * Logs and sends a change like {@link #write}. Returns true if the change succeeded, or false if
   * it failed with a {@link SequenceConflict}, normally because the entity was changed
   * concurrently.
   */
  public CompletionStage<Boolean> tryToWrite(String action, IdRequest<?> request) {
    return write(action, request)
        .thenApply(result -> true)
        .exceptionallyCompose(failure ->
            ExceptionCauses.unwrapped(failure) instanceof SequenceConflict
                ? completedStage(false)
                : CompletableFuture.failedStage(failure));
  }

  public CompletionStage<Done> deleteEventsTo(String id, long max) {
    return inspect(id)
        .thenCompose(entity -> {
          var to = Math.min(max, entity.highest());
          return write(
              "delete the events up to " + to,
              new DeleteEvents(entity.id(), to, entity.repairedAt()));
        });
  }

  public CompletionStage<Done> deleteSnapshots(String id) {
    return inspect(id).thenCompose(entity -> deleteSnapshots(entity, Long.MAX_VALUE));
  }

  private CompletionStage<Done> deleteSnapshots(EntityInventory entity, long max) {
    return entity
        .newestSnapshot(max)
        .map(to ->
            write(
                "delete the snapshots up to " + to,
                new DeleteSnapshots(entity.id(), SnapshotCriteria.upTo(to), entity.repairedAt())))
        .orElse(NOTHING);
  }

  public CompletionStage<Done> deleteEventsBeforeSnapshot(String id) {
    return inspect(id)
        .thenCompose(it ->
            it.newestSnapshot(Long.MAX_VALUE).map(to -> deleteEventsTo(id, to)).orElse(NOTHING));
  }

  /**
   * Deletes the older snapshots of an entity. Starting with the newest, snapshots are kept as long
   * as they are among the {@code toKeep} newest or have a timestamp after {@code keepAfterMillis}.
   * Returns the oldest snapshot that is kept. If no snapshot qualifies, nothing is deleted and the
   * result is empty.
   */
  public CompletionStage<Optional<SnapshotMetadata>> deleteOldSnapshots(
      String id, int toKeep, long keepAfterMillis) {
    return inspect(id)
        .thenCompose(entity -> {
          var all = entity.snapshots();
          var oldestKept =
              IntStream.range(0, all.size())
                  .takeWhile(i -> i < toKeep || all.get(i).timestamp() > keepAfterMillis)
                  .mapToObj(all::get)
                  .reduce((newer, older) -> older);
          return CompletionStages.mapIfPresent(
              oldestKept,
              it ->
                  deleteSnapshots(entity, it.sequenceNr() - 1)
                      .thenApply(
                          done -> new SnapshotMetadata(id, it.sequenceNr(), it.timestamp())));
        });
  }

  public CompletionStage<Done> deleteState(String id) {
    return inspect(id)
        .thenCompose(entity -> {
          var request =
              new DeleteState(
                  entity.id(),
                  entity.summary().revision() + 1,
                  StateRecord.ADMIN_WRITE_ID,
                  entity.repairedAt());
          return entity.hasState() ? write("delete the durable state", request) : NOTHING;
        });
  }

  /**
   * Resets the sequence number, the revision or both, so that they start at 1 again. The
   * corresponding events or durable state must already have been deleted.
   *
   * <p>The method first waits for the projections that have yet to process that data. The stage
   * fails with an {@link IllegalStateException} if they have not processed the data within the
   * timeout.
   */
  public CompletionStage<Done> reset(String id, boolean sequenceNr, boolean revision) {
    if (!sequenceNr && !revision) {
      return NOTHING;
    }
    return inspect(id)
        .thenApply(it ->
            new ResetNumbers(
                it.id(),
                sequenceNr ? it.highest() : 0,
                revision ? it.summary().revision() : 0,
                it.repairedAt()))
        .thenCompose(request ->
            awaitProjections(id, timeout.dividedBy(POLL_INTERVAL))
                .thenCompose(done -> write("reset its sequence number or revision", request)));
  }

  private CompletionStage<Done> awaitProjections(String id, long polls) {
    return client
        .sweep(namespace.qualify(id), /* expiredTo= */ 0, timeout)
        .thenCompose(swept -> {
          if (swept.isComplete()) {
            return NOTHING;
          } else if (swept.holders().isEmpty()) {
            return awaitProjections(id, polls);
          } else if (polls <= 0) {
            throw new IllegalStateException(
                id
                    + " is deleted, but its sequence number or revision is not reset, because"
                    + " these projections have yet to process its data: "
                    + String.join(", ", swept.holders())
                    + ". Try again when they have caught up.");
          }
          return new CompletableFuture<Done>()
              .completeOnTimeout(Done.done(), POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
              .thenCompose(done -> awaitProjections(id, polls - 1));
        });
  }

  /** Applies {@code change} to the ids one after another, and stops at the first failure. */
  public static CompletionStage<Done> inTurn(
      List<String> ids, Function<String, CompletionStage<Done>> change) {
    var last = NOTHING;
    for (var id : List.copyOf(ids)) {
      last = last.thenCompose(done -> change.apply(id));
    }
    return last;
  }
}
