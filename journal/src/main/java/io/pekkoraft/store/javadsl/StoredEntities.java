package io.pekkoraft.store.javadsl;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Lists, deletes and erases the entities in one namespace of the event store, from any node. A
 * namespace separates the persistence ids of one tenant from those of other tenants.
 *
 * <p>An entity is everything that is stored under one persistence id: events, snapshots and a
 * durable state. The persistence id may have any format. These operations run none of the entity's
 * handlers, so the entity does not have to be started, and its classes do not have to be on the
 * class path.
 *
 * <pre>{@code
 * var stored = RaftStore.get(system).storedEntities();
 * stored.ids("Customer|", Optional.empty(), 100).thenAccept(ids -> log.info("{}", ids));
 * stored.erase("Customer|c-17", Duration.ofHours(1));
 * }</pre>
 *
 * <p>This class is thread-safe, and callbacks on the returned stages may block. A stage fails with
 * a {@link RaftException} if a Raft group of the event store does not answer within {@code
 * pekko-raft.client.timeout}. Every operation may be retried after such a failure.
 */
@ApiMayChange
public final class StoredEntities {
  /** The maximum number of persistence ids that one call of {@link #ids} may request. */
  public static final int MAX_PAGE_SIZE = EntityReader.MAX_PAGE_SIZE;

  private final ActorSystem<?> system;
  private final Namespace namespace;

  private final Executor callbacks;
  private final EntityReader reader;
  private final EntityChanges changes;

  StoredEntities(ActorSystem<?> system, Namespace namespace) {
    this.system = system;
    this.namespace = namespace;
    var timeout = system.settings().config().getDuration("pekko-raft.client.timeout");
    this.callbacks = RaftDispatchers.clients(system);
    this.reader = new EntityReader(system, namespace);
    this.changes = new EntityChanges(JournalNode.get(system).client(), timeout, namespace);
  }

  /**
   * Returns an instance that operates on the entities of another namespace.
   *
   * @param name the value of the setting {@code namespace} in a persistence plugin's configuration,
   *     or an empty string for the default namespace
   * @throws IllegalArgumentException if {@code name} is not a valid namespace name
   */
  public StoredEntities inNamespace(String name) {
    return new StoredEntities(system, Namespace.named(name));
  }

  /**
   * Returns one page of the persistence ids that have stored data and have not been deleted. The
   * order of the ids is stable, but not alphabetical. An entity that exists during the whole
   * listing appears on exactly one page, and only once.
   *
   * @param prefix the prefix with which the ids must start, such as {@code "Customer|"} for an
   *     entity type, or an empty string for all ids
   * @param after the last id of the previous page, or empty for the first page
   * @param limit the maximum number of ids, from 1 to {@link #MAX_PAGE_SIZE}. A page with fewer ids
   *     is the last page
   * @throws IllegalArgumentException if {@code limit} is out of range, or {@code after} does not
   *     start with the prefix
   */
  public CompletionStage<List<String>> ids(String prefix, Optional<String> after, int limit) {
    return reader.ids(prefix, after, limit);
  }

  /**
   * Permanently deletes the events, snapshots and durable state of an entity. If the entity's
   * persistent actor is running, it keeps its in-memory state until its next write, which fails.
   *
   * <p>The deleted payloads stay on the disks for a while, and are physically removed within {@code
   * pekko-raft.event-store.erase-within}. The persistence id and its highest sequence number remain
   * stored, and so do the {@linkplain ProjectionAdmin#deleteRow(String, String) rows of views}
   * (read models that projections maintain) that were derived from the entity.
   *
   * <p>An existing {@code RaftProjection} still receives the deleted events that it has not
   * processed yet. The store normally retains these events for up to half of {@code erase-within}
   * after the deletion. A projection that has not processed them by then normally continues without
   * them, and its status reports it as incomplete.
   *
   * <p>A projection that is created later, or a later {@linkplain ProjectionAdmin#rebuild rebuild}
   * of a view, ignores the events that this method has deleted, and does not count them as missing.
   * The exception is a new projection with an initial offset. It continues the work of an earlier
   * projection, which may have processed some of the entity's events, so it needs the remaining
   * events too. If the store no longer retains them, the projection may fail to start, unless its
   * source is wrapped with {@code RaftProjection.acceptingGap}.
   *
   * @return a stage that completes with true if the entity existed. It fails with {@link
   *     Overloaded} if the entity keeps being written concurrently
   */
  public CompletionStage<Boolean> delete(String persistenceId) {
    return forCaller(changes.deleteEntity(persistenceId, /* keepsState= */ false));
  }

  /**
   * Erases an entity from the disks of all nodes, as the GDPR may require. This method {@linkplain
   * #delete deletes} the entity, normally waits until each {@code RaftProjection} has processed all
   * the entity's events, and then removes the deleted data from the files of all nodes. A restore
   * from the archive (the continuous backup) repeats the erasure, but earlier single backups still
   * contain the data. It is safe to repeat the call.
   *
   * <p>This method cannot tell which rows of a view belong to the entity. If a view that may read
   * the entity has any rows, the stage therefore fails after the entity has been erased. See {@link
   * #erase(String, Duration, Set)}.
   *
   * <p>If the projection of a view may have passed one of the entity's events without processing
   * it, for example because it skipped the event after a failure, the handler may not have deleted
   * the entity's rows. In that case the call normally waits until you have {@linkplain
   * ProjectionAdmin#rebuild rebuilt} the view. It does not start the rebuild itself.
   *
   * @param timeout the maximum time for waiting and erasing together. The erasure may take as long
   *     as rewriting the whole store
   * @return a stage that completes with true if the entity existed. If the timeout expires, the
   *     stage fails with a {@link java.util.concurrent.TimeoutException} that names the projections
   *     or nodes that have not finished, and the nodes continue the erasure in the background. If
   *     nodes are down, or data may remain in views, the stage fails with an {@link
   *     IllegalStateException} that names them
   */
  public CompletionStage<Boolean> erase(String persistenceId, Duration timeout) {
    return erase(persistenceId, timeout, Set.of());
  }

  /**
   * Erases an entity like {@link #erase(String, Duration)}, in an application that has views. First
   * let the entity persist a last event for which your projection handlers delete its rows.
   *
   * @param confirmedDeleted the names of the views that have no rows of the entity once they have
   *     processed all of its events. If the default snapshot store is not part of this library,
   *     delete the entity's snapshots there, and add the plugin's id
   */
  public CompletionStage<Boolean> erase(
      String persistenceId, Duration timeout, Set<String> confirmedDeleted) {
    var confirmed = Set.copyOf(confirmedDeleted);
    Objects.requireNonNull(timeout, "timeout must not be null");
    var request =
        new ErasureRequest(
            UUID.randomUUID(),
            Optional.of(namespace.name()),
            Optional.of(persistenceId),
            /* force= */ false);
    return delete(persistenceId)
        .thenCompose(existed ->
            JournalNode.get(system)
                .maintenance()
                .erasure()
                .erase(request, confirmed, timeout, callbacks)
                .thenApply(done -> existed));
  }

  private <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    return stage.whenCompleteAsync((result, failure) -> {}, callbacks);
  }
}
