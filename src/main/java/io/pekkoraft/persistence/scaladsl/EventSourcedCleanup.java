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
 * Deletes events and snapshots without their actors, like the class of this name in
 * pekko-persistence-r2dbc.
 *
 * <pre>{@code
 * new EventSourcedCleanup(system).deleteAll("Cart|17", resetSequenceNumber = false)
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
  private final io.pekkoraft.persistence.javadsl.EventSourcedCleanup cleanup;

  /** For the default namespace. */
  public EventSourcedCleanup(ClassicActorSystemProvider system) {
    this(system, PluginSections.JOURNAL);
  }

  /**
   * For the namespace of a replicated journal. Throws an {@link IllegalArgumentException} if the id
   * names another plugin.
   */
  public EventSourcedCleanup(ClassicActorSystemProvider system, String pluginId) {
    this.cleanup = new io.pekkoraft.persistence.javadsl.EventSourcedCleanup(system, pluginId);
  }

  /** Deletes the events up to and including a sequence number. Snapshots stay. */
  public Future<Done> deleteEventsTo(String persistenceId, long toSequenceNr) {
    return PluginStore.toScala(cleanup.deleteEventsTo(persistenceId, toSequenceNr));
  }

  /**
   * Deletes all events. Snapshots stay. Without a reset, the id stays listed, and its numbers
   * continue.
   */
  public Future<Done> deleteAllEvents(String persistenceId, boolean resetSequenceNumber) {
    return PluginStore.toScala(cleanup.deleteAllEvents(persistenceId, resetSequenceNumber));
  }

  /**
   * Calls {@link #deleteAllEvents(String, boolean)} for one id after the other, up to the first
   * failure.
   */
  public Future<Done> deleteAllEvents(Seq<String> persistenceIds, boolean resetSequenceNumber) {
    return PluginStore.toScala(
        cleanup.deleteAllEvents(CollectionConverters.asJava(persistenceIds), resetSequenceNumber));
  }

  /** Deletes all snapshots of an id. Events stay. */
  public Future<Done> deleteSnapshot(String persistenceId) {
    return PluginStore.toScala(cleanup.deleteSnapshot(persistenceId));
  }

  /** Calls {@link #deleteSnapshot(String)} for one id after the other, up to the first failure. */
  public Future<Done> deleteSnapshots(Seq<String> persistenceIds) {
    return PluginStore.toScala(
        cleanup.deleteSnapshots(CollectionConverters.asJava(persistenceIds)));
  }

  /**
   * Deletes the events that the newest snapshot includes; none if there is no snapshot. Snapshots
   * stay.
   */
  public Future<Done> cleanupBeforeSnapshot(String persistenceId) {
    return PluginStore.toScala(cleanup.cleanupBeforeSnapshot(persistenceId));
  }

  /**
   * Calls {@link #cleanupBeforeSnapshot(String)} for one id after the other, up to the first
   * failure.
   */
  public Future<Done> cleanupBeforeSnapshot(Seq<String> persistenceIds) {
    return PluginStore.toScala(
        cleanup.cleanupBeforeSnapshot(CollectionConverters.asJava(persistenceIds)));
  }

  /**
   * Keeps this many snapshots, at least 1. Deletes the older ones, and the events that the oldest
   * kept one includes.
   */
  public Future<Done> cleanupBeforeSnapshot(String persistenceId, int snapshotsToKeep) {
    return PluginStore.toScala(cleanup.cleanupBeforeSnapshot(persistenceId, snapshotsToKeep));
  }

  /**
   * Calls {@link #deleteBeforeSnapshot(String, int, long)}, and deletes the events that the oldest
   * kept snapshot includes.
   */
  public Future<Done> cleanupBeforeSnapshot(
      String persistenceId, int snapshotsToKeep, long keepAfter) {
    return PluginStore.toScala(
        cleanup.cleanupBeforeSnapshot(persistenceId, snapshotsToKeep, keepAfter));
  }

  /** Like {@link #deleteBeforeSnapshot(String, int, long)}, whatever the age of the snapshots. */
  public Future<Option<SnapshotMetadata>> deleteBeforeSnapshot(
      String persistenceId, int snapshotsToKeep) {
    return PluginStore.toScala(
        cleanup
            .deleteBeforeSnapshot(persistenceId, snapshotsToKeep)
            .thenApply(OptionConverters::toScala));
  }

  /**
   * Deletes old snapshots. Events stay.
   *
   * @param snapshotsToKeep at least 1
   * @param keepAfter in milliseconds since 1970. Later snapshots stay too
   * @return the oldest snapshot that stays, if the id has any
   * @throws IllegalArgumentException if an argument is too small
   */
  public Future<Option<SnapshotMetadata>> deleteBeforeSnapshot(
      String persistenceId, int snapshotsToKeep, long keepAfter) {
    return PluginStore.toScala(
        cleanup
            .deleteBeforeSnapshot(persistenceId, snapshotsToKeep, keepAfter)
            .thenApply(OptionConverters::toScala));
  }

  /**
   * Deletes all events and snapshots atomically. The id is no longer listed, unless it also has a
   * durable state, which stays. The deletion uses up one sequence number, so the next write of a
   * running actor fails.
   */
  public Future<Done> deleteAll(String persistenceId, boolean resetSequenceNumber) {
    return PluginStore.toScala(cleanup.deleteAll(persistenceId, resetSequenceNumber));
  }

  /**
   * Calls {@link #deleteAll(String, boolean)} for one id after the other, up to the first failure.
   */
  public Future<Done> deleteAll(Seq<String> persistenceIds, boolean resetSequenceNumber) {
    return PluginStore.toScala(
        cleanup.deleteAll(CollectionConverters.asJava(persistenceIds), resetSequenceNumber));
  }
}
