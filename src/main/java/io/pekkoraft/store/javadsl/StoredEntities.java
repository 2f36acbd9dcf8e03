package io.pekkoraft.store.javadsl;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Lists, deletes and erases the stored entities of one namespace, from any node. An entity is all
 * that is stored under one persistence id, of any form: events, snapshots and a durable state. No
 * handler runs, so the entity need not be started, and its classes need not exist.
 *
 * <pre>{@code
 * var stored = RaftStore.get(system).storedEntities();
 * stored.ids("Customer|", Optional.empty(), 100).thenAccept(ids -> log.info("{}", ids));
 * stored.erase("Customer|c-17", Duration.ofHours(1));
 * }</pre>
 *
 * <p>Thread-safe; callbacks may block. A stage fails with a {@link RaftException} if a group does
 * not answer within {@code pekko-raft.client.timeout}. Each operation may then be repeated.
 */
@ApiMayChange
public final class StoredEntities {
  /** The maximum {@code limit} of a page. */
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
    this.changes = new EntityChanges(Node.get(system).client(), timeout, namespace);
  }

  /**
   * The same operations on another namespace.
   *
   * @param name the setting {@code namespace} of a plugin's section; empty for the default
   *     namespace
   * @throws IllegalArgumentException if no namespace can have this name
   */
  public StoredEntities inNamespace(String name) {
    return new StoredEntities(system, Namespace.named(name));
  }

  /**
   * A page of the persistence ids that have stored something and are not deleted. The order is
   * stable, but not alphabetical. The pages hold each entity that exists throughout exactly once.
   *
   * @param prefix with which the ids begin, such as {@code "Customer|"} for an entity type; empty
   *     for all ids
   * @param after the last id of the previous page; empty for the first page
   * @param limit from 1 to {@link #MAX_PAGE_SIZE}. A page with fewer ids is the last
   * @throws IllegalArgumentException if {@code limit} is out of range, or {@code after} lacks the
   *     prefix
   */
  public CompletionStage<List<String>> ids(String prefix, Optional<String> after, int limit) {
    return reader.ids(prefix, after, limit);
  }

  /**
   * Deletes the events, snapshots and durable state of an entity, permanently. A running persistent
   * actor keeps its state until its next write, which fails. The payloads leave the disks within
   * {@code pekko-raft.event-store.erase-within}; the id and its highest sequence number stay, and
   * so do the {@linkplain ProjectionAdmin#deleteRow(String, String) rows of views}. Projections
   * still get the events that they have not processed, for at most half of that time. A projection
   * that starts later, and the rebuild of a view, ignore the entity.
   *
   * @return whether the entity existed. Fails with {@link Overloaded} if it keeps changing
   */
  public CompletionStage<Boolean> delete(String persistenceId) {
    return forCaller(changes.deleteEntity(persistenceId, /* keepsState= */ false));
  }

  /**
   * Erases an entity, as the GDPR may require. It {@linkplain #delete deletes} the entity, waits
   * until each projection has processed all its events, and then removes the deleted data from the
   * files of all nodes. So if the entity's last event makes the handlers delete its rows, these are
   * erased too. Earlier backups and the archive keep the data. The call may be repeated.
   *
   * <p>The call does not succeed while a view may still have the entity's rows, for example because
   * it has skipped or missed one of its events. It then waits for a rebuild of that view.
   *
   * @param timeout for the wait and the erasure, which may take as long as rewriting the store
   * @return whether the entity existed. Fails with a {@link java.util.concurrent.TimeoutException}
   *     that names the projections or nodes for which it still waits; the nodes then go on by
   *     themselves. Fails with an {@link IllegalStateException} that names the nodes that are down
   */
  public CompletionStage<Boolean> erase(String persistenceId, Duration timeout) {
    Objects.requireNonNull(timeout, "timeout must not be null");
    var request =
        new ErasureRequest(
            UUID.randomUUID(),
            Optional.of(namespace.name()),
            Optional.of(persistenceId),
            /* force= */ false);
    return delete(persistenceId)
        .thenCompose(
            existed ->
                Node.get(system)
                    .maintenance()
                    .erasure()
                    .erase(request, timeout, callbacks)
                    .thenApply(done -> existed));
  }

  private <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    return stage.whenCompleteAsync((result, failure) -> {}, callbacks);
  }
}
