package io.pekkoraft.internal.node.operator;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.node.Node;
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
 * Reads the stored entities of one namespace for an operator, from any node. No handler runs, so an
 * entity need not be started, and its classes need not exist. Thread-safe; callbacks may block.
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
   * A page of {@link #findEvents}.
   *
   * @param events in the order of their offsets. There may be none, although a page follows
   * @param next the {@code afterOffset} of the next page; empty if this is the last
   */
  public record FoundEvents(List<StoredEvent> events, OptionalLong next) {}

  public EntityReader(ActorSystem<?> system, Namespace namespace) {
    this.system = system;
    this.namespace = namespace;
    this.client = Node.get(system).client();
    this.timeout = system.settings().config().getDuration("pekko-raft.client.timeout");
    this.callbacks = RaftDispatchers.clients(system);
    this.codec = new PayloadCodec(system);
  }

  /** Reads the default namespace. */
  public static EntityReader of(ActorSystem<?> system) {
    return new EntityReader(system, Namespace.DEFAULT);
  }

  /** The page that {@code StoredEntities.ids} describes. */
  public CompletionStage<List<String>> ids(String prefix, Optional<String> after, int limit) {
    requirePageSize(limit);
    return forCaller(
        list(prefix, IdSummary::exists, after, limit)
            .thenApply(page -> page.stream().map(this::localId).toList()));
  }

  /**
   * The sorted names of all namespaces in the store, apart from the default one. A namespace stays
   * in the list while the store keeps the sequence number of one of its deleted entities.
   */
  public CompletionStage<List<String>> namespaces() {
    return forCaller(IdListing.namespaces(client, timeout));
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
        .thenApplyAsync(events -> new FoundEvents(events, search.next()), callbacks);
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
