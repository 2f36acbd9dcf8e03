package io.pekkoraft.store.javadsl;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.Cleanup;
import io.pekkoraft.admin.RepairOption;
import io.pekkoraft.admin.RepairReport;
import io.pekkoraft.admin.StoredEvent;
import io.pekkoraft.admin.StoredPayload;
import io.pekkoraft.admin.StoredSnapshot;
import io.pekkoraft.admin.StoredState;
import io.pekkoraft.internal.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.IdSummary;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.client.IdListing;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.internal.eventstore.client.StoredValues;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.plugin.PluginStore;
import io.pekkoraft.internal.plugin.query.EventSearch;
import io.pekkoraft.internal.plugin.repair.CleanupRun;
import io.pekkoraft.internal.plugin.repair.EntityChanges;
import io.pekkoraft.internal.plugin.repair.EventReplacement;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * Lists, reads, repairs and deletes the stored entities of one namespace, from any node. An entity
 * is all that is stored under one persistence id, of any form: events, snapshots and a durable
 * state. No handler runs, so the entity need not be started, and its classes need not exist.
 *
 * <pre>{@code
 * var stored = RaftStore.get(system).storedEntities();
 * stored.ids("Customer|", Optional.empty(), 100).thenAccept(ids -> log.info("{}", ids));
 * stored.events("Customer|c-17", 1, 100)
 *     .thenAccept(page -> page.forEach(event -> log.info("{}", stored.deserialize(event))));
 * }</pre>
 *
 * <p>Thread-safe; callbacks may block. A stage fails with a {@link RaftException} if a group does
 * not answer within {@code pekko-raft.client.timeout}. Each operation may then be repeated.
 */
public final class StoredEntities {
  /** The maximum {@code limit} of a page. */
  public static final int MAX_PAGE_SIZE = 10_000;

  private final ActorSystem<?> system;
  private final Namespace namespace;
  private final EventClient client;
  private final Duration timeout;
  private final Executor callbacks;
  private final PayloadCodec codec;
  private final EntityChanges changes;

  StoredEntities(ActorSystem<?> system, Namespace namespace) {
    this.system = system;
    this.namespace = namespace;
    this.client = Node.get(system).client();
    this.timeout = system.settings().config().getDuration("pekko-raft.client.timeout");
    this.callbacks = RaftDispatchers.clients(system);
    this.codec = new PayloadCodec(system);
    this.changes = new EntityChanges(client, timeout, namespace);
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
   * The sorted names of all namespaces in the store, apart from the default one. A namespace stays
   * in the list while the store keeps the sequence number of one of its deleted entities.
   */
  public CompletionStage<List<String>> namespaces() {
    return forCaller(IdListing.namespaces(client, timeout));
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
    requirePageSize(limit);
    return forCaller(
        list(prefix, IdSummary::exists, after, limit)
            .thenApply(page -> page.stream().map(this::localId).toList()));
  }

  /**
   * A page of the events of an entity, without those that retention has deleted. A page also ends
   * at about 64 KiB, so only an empty page shows the end.
   *
   * @param fromSequenceNr the lowest sequence number; 1 for the first page
   * @param limit from 1 to {@link #MAX_PAGE_SIZE}
   * @throws IllegalArgumentException if {@code limit} is out of range
   */
  public CompletionStage<List<StoredEvent>> events(
      String persistenceId, long fromSequenceNr, int limit) {
    requirePageSize(limit);
    return forCaller(
        ask(new Replay(namespace.qualify(persistenceId), fromSequenceNr, Long.MAX_VALUE, limit))
            .thenApply(page -> StoredValues.events(persistenceId, page)));
  }

  /**
   * The newest snapshot of an entity up to a sequence number. Snapshots can be large, so they are
   * read one at a time: to get all, repeat the call with the number of the result minus one.
   *
   * @param maxSequenceNr inclusive; {@code Long.MAX_VALUE} for the snapshot that a recovery loads
   */
  public CompletionStage<Optional<StoredSnapshot>> snapshot(
      String persistenceId, long maxSequenceNr) {
    var criteria = SnapshotCriteria.upTo(maxSequenceNr);
    return forCaller(
        ask(new LoadSnapshot(namespace.qualify(persistenceId), criteria))
            .thenApply(found -> found.map(StoredValues::snapshot)));
  }

  /** The durable state of an entity; empty if it has none, or has deleted it. */
  public CompletionStage<Optional<StoredState>> state(String persistenceId) {
    return forCaller(
        ask(new LoadState(namespace.qualify(persistenceId)))
            .thenApply(found -> found.flatMap(StoredValues::state)));
  }

  /** A page of {@link #findEvents}. */
  @DoNotInherit
  public interface FoundEvents {
    /** The events, in the order of their offsets. There may be none, although a page follows. */
    List<StoredEvent> events();

    /** The {@code afterOffset} of the next page; empty if this is the last. */
    OptionalLong next();
  }

  private record Found(List<StoredEvent> events, OptionalLong next) implements FoundEvents {}

  /**
   * A page of the events of a tag or a time range, across entities. A page also ends when it has
   * about 1 MiB, or when 16 MiB were searched.
   *
   * @param afterOffset 0 for the first page
   * @param limit from 1 to {@link #MAX_PAGE_SIZE}
   * @throws IllegalArgumentException if {@code limit} is out of range
   * @throws IllegalStateException if this node lacks the plugins of {@code pekko-raft-persistence},
   *     whose queries and timeout the search uses
   */
  public CompletionStage<FoundEvents> findEvents(EventFilter filter, long afterOffset, int limit) {
    requirePageSize(limit);
    var kind = filter.tag.isPresent() ? Feed.Kind.EVENTS_BY_TAG : Feed.Kind.ALL_EVENTS;
    var feed = new Feed(kind, namespace.qualify(filter.tag.orElse("")));
    var search = new EventSearch(PluginStore.get(system), feed, filter.since, filter.until);
    return search
        .run(afterOffset, limit, system)
        .thenApplyAsync(events -> new Found(events, search.next()), callbacks);
  }

  /** The stored object, before any adapter. Throws the serializer's exception if it fails. */
  public Object deserialize(StoredPayload stored) {
    return codec.decode(StoredValues.payloadOf(stored));
  }

  /**
   * The payload as JSON, if one of Pekko's Jackson serializers has written it. Its class is not
   * needed. Throws an unchecked exception if it is malformed, or exceeds 32 MiB uncompressed.
   */
  public Optional<JsonNode> json(StoredPayload stored) {
    return codec.json(StoredValues.payloadOf(stored));
  }

  /** The name of the group that stores an entity, whether or not it exists. */
  public String groupOf(String persistenceId) {
    var slice = Slices.sliceOf(namespace.qualify(persistenceId));
    return Placement.groupName(client.layout().numberOfSlice(slice));
  }

  /**
   * Deletes the events, snapshots and durable state of an entity, permanently. A running persistent
   * actor keeps its state until its next write, which fails. The payloads leave the disks within
   * {@code pekko-raft.event-store.erase-within}; the id and its highest sequence number stay, and
   * so do the {@linkplain ProjectionAdmin#deleteRow(String, String) rows of views}. Projections
   * still get the events that they have not processed, for at most half of that time.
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
                    .erasure()
                    .erase(request, timeout, callbacks)
                    .thenApply(done -> existed));
  }

  /**
   * What a cleanup would change. A change is refused if its entity could no longer recover. The
   * report needs about 400 bytes of heap for each id.
   *
   * @return fails with an {@link IllegalStateException} if the cleanup would delete all entities,
   *     or those of a prefix that may be {@linkplain RepairOption#IN_USE in use}
   */
  public CompletionStage<RepairReport> preview(Cleanup cleanup) {
    return CompletableFuture.supplyAsync(
        () -> CleanupRun.previewAll(runOf(cleanup)::preview), callbacks);
  }

  /**
   * Makes the planned changes of a preview permanently, and writes them to the audit log. It checks
   * each again, and skips the ids that were written since.
   *
   * @param preview of the same cleanup
   * @return has the refused and skipped changes too. Fails like {@link #preview}; some changes may
   *     be made then
   */
  public CompletionStage<RepairReport> cleanUp(Cleanup cleanup, RepairReport preview) {
    return CompletableFuture.supplyAsync(
        () -> CleanupRun.applyAll(preview, runOf(cleanup)::apply), callbacks);
  }

  private CleanupRun runOf(Cleanup cleanup) {
    return new CleanupRun(system, cleanup, changes, Node.get(system).removalGuard()::requireUnused);
  }

  /**
   * Replaces the payload of an event, and deletes the snapshots that include it. The event keeps
   * its number, offset, time, tags and metadata, so projections do not get it again. The old bytes
   * are {@linkplain RaftStore#erase erased} like deleted ones. A running actor keeps its old state,
   * and its snapshots and deletions fail until you restart it.
   *
   * @param old as it was read from this namespace
   * @param event as the journal stores it, after any adapter; up to 32 MiB when serialized
   * @param options {@link RepairOption#KEEP_SNAPSHOTS} or {@link RepairOption#FORCE}
   * @return has no change if the event has this payload already. Fails with an {@link
   *     IllegalStateException} if the event has changed since it was read, or if the entity could
   *     not recover without those snapshots
   */
  public CompletionStage<RepairReport> replaceEvent(
      StoredEvent old, Object event, RepairOption... options) {
    var hash = StoredValues.payloadOf(old).sha256();
    var chosen = Set.copyOf(List.of(options));
    return codec
        .encodeAsync(event)
        .thenApplyAsync(
            payload -> {
              var report =
                  new EventReplacement(
                          old.persistenceId(),
                          old.sequenceNr(),
                          old.offset(),
                          hash,
                          stored -> payload,
                          chosen)
                      .run(system, changes, /* isPreview= */ false);
              var refused = report.with(RepairReport.Status.REFUSED);
              if (!refused.isEmpty()) {
                throw new IllegalStateException(
                    old.persistenceId()
                        + " is unchanged. "
                        + String.join(" ", refused.get(0).risks()));
              }
              return report;
            },
            callbacks);
  }

  private CompletionStage<List<IdSummary>> list(
      String prefix, Predicate<IdSummary> filter, Optional<String> after, int limit) {
    if (!after.orElse(prefix).startsWith(prefix)) {
      throw new IllegalArgumentException("after must be an id that begins with the prefix.");
    }
    return IdListing.of(client, timeout, namespace, prefix, filter)
        .page(after.map(namespace::qualify), limit);
  }

  private <R> CompletionStage<R> ask(IdRequest<R> request) {
    return client.ask(request, timeout);
  }

  private <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    return stage.whenCompleteAsync((result, failure) -> {}, callbacks);
  }

  private String localId(IdSummary id) {
    return Namespace.local(id.persistenceId());
  }

  private static void requirePageSize(int limit) {
    if (limit < 1 || limit > MAX_PAGE_SIZE) {
      throw new IllegalArgumentException(
          "limit must be from 1 to " + MAX_PAGE_SIZE + ", but was " + limit + ".");
    }
  }
}
