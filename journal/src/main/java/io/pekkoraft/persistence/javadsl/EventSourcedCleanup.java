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
 * Deletes events and snapshots from the event store (the replicated storage behind this library's
 * persistence plugins) without involving the persistent actors that own them. This class
 * corresponds to the class of the same name in pekko-persistence-r2dbc.
 *
 * <pre>{@code
 * new EventSourcedCleanup(system).deleteAll("Cart|17", false);
 * }</pre>
 *
 * Stop an actor before you delete data that it needs. This class deletes data without checking
 * whether the entity can still recover afterward, or whether a projection still needs the data. The
 * command {@code ctl cleanup} of the command-line tool does check whether the entity can still
 * recover.
 *
 * <p>If you pass true for {@code resetSequenceNumber}, the sequence numbers of the persistence id
 * restart at 1. Avoid using that persistence id afterward, because its sequence numbers would
 * repeat. The reset is a separate step after the deletion. The store retains deleted events for
 * projections for a limited time, and the reset waits until the projections have processed these
 * events. If they do not catch up within {@code pekko-raft.persistence.timeout}, the operation
 * fails with an {@link IllegalStateException}, and the data stays deleted.
 *
 * <p>This class is thread-safe. Each change is recorded in the audit log (the logger {@code
 * io.pekkoraft.audit}). An operation fails if the event store does not answer within {@code
 * pekko-raft.persistence.timeout}, and may then be retried.
 */
@ApiMayChange
public final class EventSourcedCleanup {
  private final PluginStore store;
  private final EntityChanges changes;

  /** Creates a cleanup tool for the events and snapshots of the default replicated journal. */
  public EventSourcedCleanup(ClassicActorSystemProvider system) {
    this(system, PluginSections.JOURNAL);
  }

  /**
   * Creates a cleanup tool for the namespace of the given journal plugin. A namespace separates the
   * persistence ids of one tenant from those of other tenants.
   *
   * @param pluginId the configuration path of a replicated journal plugin of this library
   * @throws IllegalArgumentException if {@code pluginId} names a plugin that is not a replicated
   *     plugin
   */
  public EventSourcedCleanup(ClassicActorSystemProvider system, String pluginId) {
    this.store = PluginStore.of(system, pluginId);
    this.changes = new EntityChanges(store.client(), store.timeout(), store.namespace());
  }

  /**
   * Deletes the events of a persistence id up to and including {@code toSequenceNr}. Snapshots are
   * kept.
   */
  public CompletionStage<Done> deleteEventsTo(String persistenceId, long toSequenceNr) {
    return store.forCaller(changes.deleteEventsTo(persistenceId, toSequenceNr));
  }

  /**
   * Deletes all events of a persistence id. Snapshots are kept.
   *
   * @param resetSequenceNumber if true, the sequence numbers of the persistence id restart at 1. If
   *     false, they continue, and queries for persistence ids still list the id
   */
  public CompletionStage<Done> deleteAllEvents(String persistenceId, boolean resetSequenceNumber) {
    return store.forCaller(
        changes
            .deleteEventsTo(persistenceId, Long.MAX_VALUE)
            .thenCompose(
                done -> changes.reset(persistenceId, resetSequenceNumber, /* revision= */ false)));
  }

  /**
   * Calls {@link #deleteAllEvents(String, boolean)} for each persistence id in turn, and stops at
   * the first failure.
   */
  public CompletionStage<Done> deleteAllEvents(
      List<String> persistenceIds, boolean resetSequenceNumber) {
    return EntityChanges.inTurn(persistenceIds, id -> deleteAllEvents(id, resetSequenceNumber));
  }

  /** Deletes all snapshots of a persistence id. Events are kept. */
  public CompletionStage<Done> deleteSnapshot(String persistenceId) {
    return store.forCaller(changes.deleteSnapshots(persistenceId));
  }

  /**
   * Calls {@link #deleteSnapshot(String)} for each persistence id in turn, and stops at the first
   * failure.
   */
  public CompletionStage<Done> deleteSnapshots(List<String> persistenceIds) {
    return EntityChanges.inTurn(persistenceIds, id -> deleteSnapshot(id));
  }

  /**
   * Deletes the events of a persistence id up to and including the sequence number of its newest
   * snapshot. If there is no snapshot, nothing is deleted. Snapshots are kept.
   */
  public CompletionStage<Done> cleanupBeforeSnapshot(String persistenceId) {
    return store.forCaller(changes.deleteEventsBeforeSnapshot(persistenceId));
  }

  /**
   * Calls {@link #cleanupBeforeSnapshot(String)} for each persistence id in turn, and stops at the
   * first failure.
   */
  public CompletionStage<Done> cleanupBeforeSnapshot(List<String> persistenceIds) {
    return EntityChanges.inTurn(persistenceIds, id -> cleanupBeforeSnapshot(id));
  }

  /**
   * Deletes all but the newest snapshots of a persistence id, and deletes the events up to and
   * including the sequence number of the oldest remaining snapshot.
   *
   * @param snapshotsToKeep the number of snapshots to keep, at least 1
   */
  public CompletionStage<Done> cleanupBeforeSnapshot(String persistenceId, int snapshotsToKeep) {
    return cleanupBeforeSnapshot(persistenceId, snapshotsToKeep, Long.MAX_VALUE);
  }

  /**
   * Deletes old snapshots as {@link #deleteBeforeSnapshot(String, int, long)} does, and then
   * deletes the events up to and including the sequence number of the oldest remaining snapshot.
   */
  public CompletionStage<Done> cleanupBeforeSnapshot(
      String persistenceId, int snapshotsToKeep, long keepAfter) {
    return deleteBeforeSnapshot(persistenceId, snapshotsToKeep, keepAfter)
        .thenCompose(oldest ->
            CompletionStages.mapIfPresent(
                oldest, it -> deleteEventsTo(persistenceId, it.sequenceNr())))
        .thenApply(deleted -> Done.done());
  }

  /**
   * Deletes all but the newest {@code snapshotsToKeep} snapshots of a persistence id, regardless of
   * their age. See {@link #deleteBeforeSnapshot(String, int, long)}.
   */
  public CompletionStage<Optional<SnapshotMetadata>> deleteBeforeSnapshot(
      String persistenceId, int snapshotsToKeep) {
    return deleteBeforeSnapshot(persistenceId, snapshotsToKeep, Long.MAX_VALUE);
  }

  /**
   * Deletes the old snapshots of a persistence id. Events are kept.
   *
   * @param snapshotsToKeep the minimum number of newest snapshots to keep, at least 1
   * @param keepAfter a time in milliseconds since the Unix epoch. Going from newer to older
   *     snapshots, further snapshots are kept as long as their timestamps are after this time
   * @return the metadata of the oldest remaining snapshot, or empty if the persistence id has no
   *     snapshot
   * @throws IllegalArgumentException if {@code snapshotsToKeep} is less than 1, or {@code
   *     keepAfter} is negative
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
   * Deletes all events and snapshots of a persistence id atomically. A durable state with the same
   * id is kept. If the id has never had a durable state, queries for persistence ids no longer list
   * the id.
   *
   * <p>Unless there is nothing to delete, the deletion consumes one sequence number, so the next
   * write of an actor that is still running fails.
   *
   * @param resetSequenceNumber if true, the sequence numbers of the persistence id restart at 1
   */
  public CompletionStage<Done> deleteAll(String persistenceId, boolean resetSequenceNumber) {
    return store.forCaller(
        changes
            .deleteEntity(persistenceId, /* keepsState= */ true)
            .thenCompose(
                done -> changes.reset(persistenceId, resetSequenceNumber, /* revision= */ false)));
  }

  /**
   * Calls {@link #deleteAll(String, boolean)} for each persistence id in turn, and stops at the
   * first failure.
   */
  public CompletionStage<Done> deleteAll(List<String> persistenceIds, boolean resetSequenceNumber) {
    return EntityChanges.inTurn(persistenceIds, id -> deleteAll(id, resetSequenceNumber));
  }
}
