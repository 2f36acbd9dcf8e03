package io.pekkoraft.internal.node.operator;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.IdListing;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.client.StoredEvent;
import io.pekkoraft.internal.store.client.StoredPayload;
import io.pekkoraft.internal.store.client.StoredSnapshot;
import io.pekkoraft.internal.store.client.StoredState;
import io.pekkoraft.internal.store.client.StoredValues;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.query.EventSearch;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Reads the events, snapshots and durable states of entities directly from the event store (the
 * replicated journal), for inspection by an operator. The admin HTTP routes and {@code
 * StoredEntities} use this class. It works on any node that runs with the replicated journal, and
 * reads one namespace, which is the set of persistence ids and tags of one tenant.
 *
 * <p>No event handler runs, so an entity does not have to be started. Only {@link #deserialize}
 * needs the entity's classes on the class path. This class is thread-safe. The returned stages
 * complete on a dispatcher on which callbacks may block.
 */
public final class EntityReader {
  /** The maximum {@code limit} of a page. */
  public static final int MAX_PAGE_SIZE = 10_000;

  private final ActorSystem<?> system;
  private final Namespace namespace;
  private final EventClient client;
  private final Duration timeout;
  private final Executor callbacks;
  private final PayloadCodec codec;

  /**
   * One page of the results of {@link #findEvents}.
   *
   * @param events the events, ordered by offset, which is the position of a write in the order of
   *     all writes to the event store. The list may be empty even if another page follows
   * @param next the {@code afterOffset} for the next page, or empty if this is the last page
   */
  public record FoundEvents(List<StoredEvent> events, OptionalLong next) {}

  public EntityReader(ActorSystem<?> system, Namespace namespace) {
    this.system = system;
    this.namespace = namespace;
    this.client = JournalNode.get(system).client();
    this.timeout = system.settings().config().getDuration("pekko-raft.client.timeout");
    this.callbacks = RaftDispatchers.clients(system);
    this.codec = new PayloadCodec(system);
  }

  /** Returns a reader for the default namespace. */
  public static EntityReader of(ActorSystem<?> system) {
    return new EntityReader(system, Namespace.DEFAULT);
  }

  /**
   * Returns a page of the persistence ids that start with {@code prefix}, have stored something,
   * and are not deleted. {@code StoredEntities.ids} describes the order and the parameters.
   */
  public CompletionStage<List<String>> ids(String prefix, Optional<String> after, int limit) {
    requirePageSize(limit);
    return forCaller(
        list(prefix, IdSummary::exists, after, limit)
            .thenApply(page -> page.stream().map(this::localId).toList()));
  }

  /**
   * Returns the sorted names of the application's namespaces in the store, except the default
   * namespace. The store normally keeps the last sequence number of a deleted entity, so that its
   * numbering can continue. A namespace whose entities are all deleted remains listed as long as
   * the store keeps such a number for any of them.
   */
  public CompletionStage<List<String>> namespaces() {
    return forCaller(IdListing.namespaces(client, timeout));
  }

  /**
   * Returns a page of an entity's events, excluding events that have been deleted. A page is also
   * limited to about 64 KiB, so only an empty page indicates that there are no more events.
   *
   * @param fromSequenceNr the lowest sequence number to return, which is 1 for the first page
   * @param limit the maximum number of events, from 1 to {@link #MAX_PAGE_SIZE}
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
   * Returns the entity's newest snapshot whose sequence number is at most {@code maxSequenceNr}, or
   * empty if there is no such snapshot. Snapshots can be large, so they are read one at a time. To
   * read all of them, repeat the call with the sequence number of the previous result minus one.
   *
   * @param maxSequenceNr the inclusive upper bound. Pass {@code Long.MAX_VALUE} for the newest
   *     snapshot, which the entity normally loads when it recovers
   */
  public CompletionStage<Optional<StoredSnapshot>> snapshot(
      String persistenceId, long maxSequenceNr) {
    var criteria = SnapshotCriteria.upTo(maxSequenceNr);
    return forCaller(
        ask(new LoadSnapshot(namespace.qualify(persistenceId), criteria))
            .thenApply(found -> found.map(StoredValues::snapshot)));
  }

  /**
   * Returns the durable state of an entity, or empty if the entity has no state or has deleted it.
   */
  public CompletionStage<Optional<StoredState>> state(String persistenceId) {
    return forCaller(
        ask(new LoadState(namespace.qualify(persistenceId)))
            .thenApply(found -> found.flatMap(StoredValues::state)));
  }

  /**
   * Searches the events of all entities by tag and time range, and returns one page of the matches.
   * A page is also cut off when it holds about 1 MiB, or when 16 MiB have been searched.
   *
   * <p>This method throws an exception if this node's configuration does not include {@code
   * pekko-raft-persistence}. That file configures the library's Pekko Persistence plugins, whose
   * queries and timeout the search uses.
   *
   * @param afterOffset the offset after which to search, which is 0 for the first page
   * @param limit the maximum number of events, from 1 to {@link #MAX_PAGE_SIZE}
   * @throws IllegalArgumentException if {@code limit} is out of range
   */
  public CompletionStage<FoundEvents> findEvents(EventFilter filter, long afterOffset, int limit) {
    requirePageSize(limit);
    var kind = filter.tag.isPresent() ? Feed.Kind.EVENTS_BY_TAG : Feed.Kind.ALL_EVENTS;
    var feed = new Feed(kind, namespace.qualify(filter.tag.orElse("")));
    var search = new EventSearch(PluginStore.get(system), feed, filter.since, filter.until);
    return forCaller(
        search
            .run(afterOffset, limit, system)
            .thenApply(events -> new FoundEvents(events, search.next())));
  }

  /**
   * Deserializes a payload, and returns the object as it was stored, without applying any event or
   * snapshot adapter. If deserialization fails, the serializer's exception is thrown.
   */
  public Object deserialize(StoredPayload stored) {
    return codec.decode(StoredValues.payloadOf(stored));
  }

  /**
   * Returns a payload as JSON if it was written by a Jackson serializer that this node has
   * configured, and empty otherwise. The payload's class does not have to be on the class path.
   * Throws an unchecked exception if the payload is malformed or exceeds 32 MiB uncompressed.
   */
  public Optional<JsonNode> json(StoredPayload stored) {
    return codec.json(StoredValues.payloadOf(stored));
  }

  /**
   * Returns the name of the Raft group that is responsible for storing an entity. The entity does
   * not have to exist.
   */
  public String groupOf(String persistenceId) {
    var slice = Slices.sliceOf(namespace.qualify(persistenceId));
    return Placement.groupName(client.layout().numberOfSlice(slice));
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

  private String localId(IdSummary id) {
    return Namespace.local(id.persistenceId());
  }

  private static void requirePageSize(int limit) {
    if (limit < 1 || limit > MAX_PAGE_SIZE) {
      throw new IllegalArgumentException(
          "limit must be from 1 to " + MAX_PAGE_SIZE + ", but was " + limit + ".");
    }
  }

  private <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    return stage.whenCompleteAsync((result, failure) -> {}, callbacks);
  }
}
