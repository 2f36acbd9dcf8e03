package io.pekkoraft.internal.node.http;

import static io.pekkoraft.internal.ops.adminapi.EntityApi.PAGE_SIZE;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.node.operator.EventFilter;
import io.pekkoraft.internal.ops.adminapi.EntityApi.FindRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.FoundPage;
import io.pekkoraft.internal.ops.adminapi.EntityApi.IdsPage;
import io.pekkoraft.internal.ops.adminapi.EntityApi.IdsRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ItemsPage;
import io.pekkoraft.internal.ops.adminapi.EntityApi.NamespaceNames;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ReadRequest;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.client.IdListing;
import io.pekkoraft.internal.store.client.StoredEvent;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes with which an operator lists and reads the entities in the event store (the
 * replicated journal). The web console and {@code pekko-raft ctl} call the routes, and {@link
 * EntityReader} performs most of the reads. The POST routes return application data, so they
 * require the admin token (a shared secret under {@code pekko-raft.http}).
 *
 * <p>The table shows the fields of each JSON body, with a question mark for an optional field. Each
 * body may also have a {@code "namespace"}, which selects the entities of one tenant. {@code
 * "from"} is a sequence number: the lowest to return for events, and the highest for snapshots.
 * {@code "after"} takes the position at which the previous page ended. {@code "since"} (inclusive)
 * and {@code "until"} (exclusive) limit the timestamps of the events.
 *
 * <pre>
 *   GET  /raft/entities/namespaces                                   the names of the namespaces
 *   POST /raft/entities/list       {"prefix"?, "after"?, "limit"?}   a page of persistence ids
 *   POST /raft/entities/events     {"id", "from"?, "limit"?}         a page of an entity's events
 *   POST /raft/entities/snapshots  {"id", "from"?}                   at most one snapshot
 *   POST /raft/entities/state      {"id"}                            the durable state, if any
 *   POST /raft/entities/find       {"tag"?, "since"?, "until"?,      a page of matching events
 *                                   "after"?, "limit"?}              of all entities
 * </pre>
 */
final class EntitiesRoute extends AdminDirectives {
  private final ActorSystem<?> system;

  EntitiesRoute(ActorSystem<?> system) {
    this.system = system;
  }

  Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("entities"),
        () ->
            concat(
                path("namespaces", () -> get(() -> answer(namespaces()))),
                path("list", () -> adminRead(answer(IdsRequest.class, this::list))),
                path("events", () -> adminRead(answer(ReadRequest.class, this::events))),
                path("snapshots", () -> adminRead(answer(ReadRequest.class, this::snapshots))),
                path("state", () -> adminRead(answer(ReadRequest.class, this::state))),
                path("find", () -> adminRead(answer(FindRequest.class, this::find)))));
  }

  private static int pageSize(Optional<Integer> limit) {
    int size = limit.orElse(PAGE_SIZE);
    require(size >= 1 && size <= PAGE_SIZE, "\"limit\" must be from 1 to " + PAGE_SIZE + ".");
    return size;
  }

  private CompletionStage<NamespaceNames> namespaces() {
    return EntityReader.of(system).namespaces().thenApply(NamespaceNames::new);
  }

  private CompletionStage<IdsPage> list(IdsRequest request) {
    var listing =
        IdListing.of(
            JournalNode.get(system).client(),
            system.settings().config().getDuration("pekko-raft.client.timeout"),
            namespaceOf(request.namespace()),
            request.prefix().orElse(""),
            IdSummary::exists);
    return valid(() -> listing.step(request.after(), pageSize(request.limit())))
        .thenApplyAsync(
            step -> new IdsPage(step.localIds(), step.next()), RaftDispatchers.clients(system));
  }

  private CompletionStage<ItemsPage> events(ReadRequest request) {
    var entities = entitiesOf(request.namespace());
    var id = request.id();
    long from = request.from().orElse(1L);
    require(from >= 0, "\"from\" must not be negative.");
    return entities
        .events(id, from, pageSize(request.limit()))
        .thenCompose(events -> {
          var items = StoredItems.of(events, entities);
          // Read one more event to find out whether another page follows. A page is also
          // limited in bytes, so a page with few events is not necessarily the last.
          var later =
              events.isEmpty()
                  ? CompletableFuture.completedStage(events)
                  : entities.events(id, events.get(events.size() - 1).sequenceNr() + 1, 1);
          return later
              .thenApply(found -> found.stream().map(StoredEvent::sequenceNr).findFirst())
              .thenApply(next -> new ItemsPage(entities.groupOf(id), items, next));
        });
  }

  private CompletionStage<ItemsPage> snapshots(ReadRequest request) {
    var entities = entitiesOf(request.namespace());
    var id = request.id();
    return entities
        .snapshot(id, request.from().orElse(Long.MAX_VALUE))
        .thenApply(found ->
            new ItemsPage(
                entities.groupOf(id),
                found.stream().map(it -> StoredItems.of(id, it, entities)).toList(),
                found.map(it -> it.sequenceNr() - 1)));
  }

  private CompletionStage<ItemsPage> state(ReadRequest request) {
    var entities = entitiesOf(request.namespace());
    var id = request.id();
    return entities
        .state(id)
        .thenApply(found -> found.stream().map(it -> StoredItems.of(id, it, entities)).toList())
        .thenApply(items -> new ItemsPage(entities.groupOf(id), items, Optional.empty()));
  }

  private CompletionStage<FoundPage> find(FindRequest request) {
    var entities = entitiesOf(request.namespace());
    long after = valid(() -> Long.valueOf(request.after().orElse("0")));
    return entities
        .findEvents(valid(() -> filterOf(request)), after, pageSize(request.limit()))
        .thenApply(page ->
            new FoundPage(
                StoredItems.of(page.events(), entities),
                page.next().stream().mapToObj(Long::toString).findAny()));
  }

  private static EventFilter filterOf(FindRequest request) {
    var filter = EventFilter.all();
    filter = request.tag().map(filter::withTag).orElse(filter);
    filter = request.since().map(filter::since).orElse(filter);
    return request.until().map(filter::until).orElse(filter);
  }

  private EntityReader entitiesOf(Optional<String> namespace) {
    return new EntityReader(system, namespaceOf(namespace));
  }

  static Namespace namespaceOf(Optional<String> name) {
    return valid(() -> Namespace.named(name.orElse("")));
  }
}
