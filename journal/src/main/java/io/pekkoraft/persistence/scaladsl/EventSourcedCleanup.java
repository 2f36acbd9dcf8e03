package io.pekkoraft.persistence.scaladsl;

import io.pekkoraft.internal.store.plugin.PluginSections;
import io.pekkoraft.internal.store.plugin.PluginStore;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.persistence.SnapshotMetadata;
import scala.Option;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Deletes events and snapshots from the event store (the replicated storage behind this library's
 * persistence plugins) without involving the persistent actors that own them. This class
 * corresponds to the class of the same name in pekko-persistence-r2dbc.
 *
 * <pre>{@code
 * new EventSourcedCleanup(system).deleteAll("Cart|17", resetSequenceNumber = false)
 * }</pre>
 *
 * Stop an actor before you delete data that it needs. This class does not check whether an entity
 * can still recover after the deletion, or whether a projection still needs the data. The command
 * {@code ctl cleanup} of the command-line tool does check whether the entity can still recover.
 *
 * <p>If you pass true for {@code resetSequenceNumber}, the sequence numbers of the persistence id
 * restart at 1. Avoid using that persistence id afterward, because its sequence numbers would
 * repeat. The reset is a separate step after the deletion. For a limited time, the store keeps
 * deleted events readable for projections that have not processed them yet. The reset normally
 * waits until these projections have caught up. If they do not catch up within about {@code
 * pekko-raft.persistence.timeout}, the operation fails with an {@link IllegalStateException}, and
 * the data stays deleted.
 *
 * <p>This class is thread-safe. Each change is recorded in the audit log (the logger {@code
 * io.pekkoraft.audit}). An operation fails if the event store does not answer within {@code
 * pekko-raft.persistence.timeout}, and may then be retried.
 */
@ApiMayChange
public final class EventSourcedCleanup {
  private final io.pekkoraft.persistence.javadsl.EventSourcedCleanup cleanup;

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
    this.cleanup = new io.pekkoraft.persistence.javadsl.EventSourcedCleanup(system, pluginId);
  }

  /**
   * Deletes the events of a persistence id up to and including {@code toSequenceNr}. Snapshots are
   * kept.
   */
  public Future<Done> deleteEventsTo(String persistenceId, long toSequenceNr) {
    return PluginStore.toScala(cleanup.deleteEventsTo(persistenceId, toSequenceNr));
  }

  /**
   * Deletes all events of a persistence id. Snapshots are kept.
   *
   * @param resetSequenceNumber if true, the sequence numbers of the persistence id restart at 1. If
   *     false, they continue, and queries for persistence ids still list the id
   */
  public Future<Done> deleteAllEvents(String persistenceId, boolean resetSequenceNumber) {
    return PluginStore.toScala(cleanup.deleteAllEvents(persistenceId, resetSequenceNumber));
  }

  /**
   * Calls {@link #deleteAllEvents(String, boolean)} for each persistence id in turn, and stops at
   * the first failure.
   */
  public Future<Done> deleteAllEvents(Seq<String> persistenceIds, boolean resetSequenceNumber) {
    return PluginStore.toScala(
        cleanup.deleteAllEvents(CollectionConverters.asJava(persistenceIds), resetSequenceNumber));
  }

  /** Deletes all snapshots of a persistence id. Events are kept. */
  public Future<Done> deleteSnapshot(String persistenceId) {
    return PluginStore.toScala(cleanup.deleteSnapshot(persistenceId));
  }

  /**
   * Calls {@link #deleteSnapshot(String)} for each persistence id in turn, and stops at the first
   * failure.
   */
  public Future<Done> deleteSnapshots(Seq<String> persistenceIds) {
    return PluginStore.toScala(
        cleanup.deleteSnapshots(CollectionConverters.asJava(persistenceIds)));
  }

  /**
   * Deletes the events of a persistence id up to and including the sequence number of its newest
   * snapshot. If there is no snapshot, nothing is deleted. Snapshots are kept.
   */
  public Future<Done> cleanupBeforeSnapshot(String persistenceId) {
    return PluginStore.toScala(cleanup.cleanupBeforeSnapshot(persistenceId));
  }

  /**
   * Calls {@link #cleanupBeforeSnapshot(String)} for each persistence id in turn, and stops at the
   * first failure.
   */
  public Future<Done> cleanupBeforeSnapshot(Seq<String> persistenceIds) {
    return PluginStore.toScala(
        cleanup.cleanupBeforeSnapshot(CollectionConverters.asJava(persistenceIds)));
  }

  /**
   * Deletes all but the newest snapshots of a persistence id, and deletes the events up to and
   * including the sequence number of the oldest remaining snapshot.
   *
   * @param snapshotsToKeep the number of snapshots to keep, at least 1
   */
  public Future<Done> cleanupBeforeSnapshot(String persistenceId, int snapshotsToKeep) {
    return PluginStore.toScala(cleanup.cleanupBeforeSnapshot(persistenceId, snapshotsToKeep));
  }

  /**
   * Deletes old snapshots as {@link #deleteBeforeSnapshot(String, int, long)} does, and then
   * deletes the events up to and including the sequence number of the oldest remaining snapshot.
   */
  public Future<Done> cleanupBeforeSnapshot(
      String persistenceId, int snapshotsToKeep, long keepAfter) {
    return PluginStore.toScala(
        cleanup.cleanupBeforeSnapshot(persistenceId, snapshotsToKeep, keepAfter));
  }

  /**
   * Deletes all but the newest {@code snapshotsToKeep} snapshots of a persistence id, regardless of
   * their age. See {@link #deleteBeforeSnapshot(String, int, long)}.
   */
  public Future<Option<SnapshotMetadata>> deleteBeforeSnapshot(
      String persistenceId, int snapshotsToKeep) {
    return PluginStore.toScala(
        cleanup
            .deleteBeforeSnapshot(persistenceId, snapshotsToKeep)
            .thenApply(OptionConverters::toScala));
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
  public Future<Option<SnapshotMetadata>> deleteBeforeSnapshot(
      String persistenceId, int snapshotsToKeep, long keepAfter) {
    return PluginStore.toScala(
        cleanup
            .deleteBeforeSnapshot(persistenceId, snapshotsToKeep, keepAfter)
            .thenApply(OptionConverters::toScala));
  }

  /**
   * Deletes all events and snapshots of a persistence id atomically. A durable state with the same
   * id is kept. If the id has never had a durable state, queries for persistence ids no longer list
   * the id.
   *
   * <p>The deletion itself normally uses up one sequence number, as an event would, so the next
   * write of an actor that is still running fails.
   *
   * @param resetSequenceNumber if true, the sequence numbers of the persistence id restart at 1
   */
  public Future<Done> deleteAll(String persistenceId, boolean resetSequenceNumber) {
    return PluginStore.toScala(cleanup.deleteAll(persistenceId, resetSequenceNumber));
  }

  /**
   * Calls {@link #deleteAll(String, boolean)} for each persistence id in turn, and stops at the
   * first failure.
   */
  public Future<Done> deleteAll(Seq<String> persistenceIds, boolean resetSequenceNumber) {
    return PluginStore.toScala(
        cleanup.deleteAll(CollectionConverters.asJava(persistenceIds), resetSequenceNumber));
  }
}
