package io.pekkoraft.persistence.javadsl;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.store.plugin.PluginSections;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.persistence.SnapshotMetadata;

/**
 * Deletes events and snapshots without their actors, like the class of this name in
 * pekko-persistence-r2dbc.
 *
 * <pre>{@code
 * new EventSourcedCleanup(system).deleteAll("Cart|17", false);
 * }</pre>
 *
 * <p>Stop an actor before you delete data that it needs. This class checks neither recoveries nor
 * projections; {@code ctl cleanup} does. With {@code resetSequenceNumber}, the id counts from 1
 * again. Avoid using it afterwards, because its numbers would repeat.
 *
 * <p>Thread-safe. Each change goes into the audit log. An operation fails if the store does not
 * answer within {@code pekko-raft.persistence.timeout}, and may then be repeated.
 */
@ApiMayChange
public final class EventSourcedCleanup {
  private final PluginStore store;
  private final EntityChanges changes;

  /** For the default namespace. */
  public EventSourcedCleanup(ClassicActorSystemProvider system) {
    this(system, PluginSections.JOURNAL);
  }

  /**
   * For the namespace of a replicated journal. Throws an {@link IllegalArgumentException} if the id
   * names another plugin.
   */
  public EventSourcedCleanup(ClassicActorSystemProvider system, String pluginId) {
    this.store = PluginStore.of(system, pluginId);
    this.changes = new EntityChanges(store.client(), store.timeout(), store.namespace());
  }

  /** Deletes the events up to and including a sequence number. Snapshots stay. */
  public CompletionStage<Done> deleteEventsTo(String persistenceId, long toSequenceNr) {
    return store.forCaller(changes.deleteEventsTo(persistenceId, toSequenceNr));
  }

  /**
   * Deletes all events. Snapshots stay. Without a reset, the id stays listed, and its numbers
   * continue.
   */
  public CompletionStage<Done> deleteAllEvents(String persistenceId, boolean resetSequenceNumber) {
    return store.forCaller(
        changes
            .deleteEventsTo(persistenceId, Long.MAX_VALUE)
            .thenCompose(
                done -> changes.reset(persistenceId, resetSequenceNumber, /* revision= */ false)));
  }

  /**
   * Calls {@link #deleteAllEvents(String, boolean)} for one id after the other, up to the first
   * failure.
   */
  public CompletionStage<Done> deleteAllEvents(
      List<String> persistenceIds, boolean resetSequenceNumber) {
    return EntityChanges.inTurn(persistenceIds, id -> deleteAllEvents(id, resetSequenceNumber));
  }

  /** Deletes all snapshots of an id. Events stay. */
  public CompletionStage<Done> deleteSnapshot(String persistenceId) {
    return store.forCaller(changes.deleteSnapshots(persistenceId));
  }

  /** Calls {@link #deleteSnapshot(String)} for one id after the other, up to the first failure. */
  public CompletionStage<Done> deleteSnapshots(List<String> persistenceIds) {
    return EntityChanges.inTurn(persistenceIds, id -> deleteSnapshot(id));
  }

  /**
   * Deletes the events that the newest snapshot includes; none if there is no snapshot. Snapshots
   * stay.
   */
  public CompletionStage<Done> cleanupBeforeSnapshot(String persistenceId) {
    return store.forCaller(changes.deleteEventsBeforeSnapshot(persistenceId));
  }

  /**
   * Calls {@link #cleanupBeforeSnapshot(String)} for one id after the other, up to the first
   * failure.
   */
  public CompletionStage<Done> cleanupBeforeSnapshot(List<String> persistenceIds) {
    return EntityChanges.inTurn(persistenceIds, id -> cleanupBeforeSnapshot(id));
  }

  /**
   * Keeps this many snapshots, at least 1. Deletes the older ones, and the events that the oldest
   * kept one includes.
   */
  public CompletionStage<Done> cleanupBeforeSnapshot(String persistenceId, int snapshotsToKeep) {
    return cleanupBeforeSnapshot(persistenceId, snapshotsToKeep, Long.MAX_VALUE);
  }

  /**
   * Calls {@link #deleteBeforeSnapshot(String, int, long)}, and deletes the events that the oldest
   * kept snapshot includes.
   */
  public CompletionStage<Done> cleanupBeforeSnapshot(
      String persistenceId, int snapshotsToKeep, long keepAfter) {
    return deleteBeforeSnapshot(persistenceId, snapshotsToKeep, keepAfter)
        .thenCompose(
            oldest ->
                CompletionStages.mapIfPresent(
                    oldest, it -> deleteEventsTo(persistenceId, it.sequenceNr())))
        .thenApply(deleted -> Done.done());
  }

  /** Like {@link #deleteBeforeSnapshot(String, int, long)}, whatever the age of the snapshots. */
  public CompletionStage<Optional<SnapshotMetadata>> deleteBeforeSnapshot(
      String persistenceId, int snapshotsToKeep) {
    return deleteBeforeSnapshot(persistenceId, snapshotsToKeep, Long.MAX_VALUE);
  }

  /**
   * Deletes old snapshots. Events stay.
   *
   * @param snapshotsToKeep at least 1
   * @param keepAfter in milliseconds since 1970. Later snapshots stay too
   * @return the oldest snapshot that stays, if the id has any
   * @throws IllegalArgumentException if an argument is too small
   */
  public CompletionStage<Optional<SnapshotMetadata>> deleteBeforeSnapshot(
      String persistenceId, int snapshotsToKeep, long keepAfter) {
    if (snapshotsToKeep < 1 || keepAfter < 0) {
      throw new IllegalArgumentException(
          "snapshotsToKeep must be at least 1, and keepAfter at least 0.");
    }
    return store.forCaller(changes.deleteOldSnapshots(persistenceId, snapshotsToKeep, keepAfter));
  }

  /**
   * Deletes all events and snapshots atomically. The id is no longer listed, unless it also has a
   * durable state, which stays. The deletion uses up one sequence number, so the next write of a
   * running actor fails.
   */
  public CompletionStage<Done> deleteAll(String persistenceId, boolean resetSequenceNumber) {
    return store.forCaller(
        changes
            .deleteEntity(persistenceId, /* keepsState= */ true)
            .thenCompose(
                done -> changes.reset(persistenceId, resetSequenceNumber, /* revision= */ false)));
  }

  /**
   * Calls {@link #deleteAll(String, boolean)} for one id after the other, up to the first failure.
   */
  public CompletionStage<Done> deleteAll(List<String> persistenceIds, boolean resetSequenceNumber) {
    return EntityChanges.inTurn(persistenceIds, id -> deleteAll(id, resetSequenceNumber));
  }
}
