package io.pekkoraft.internal.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.admin.StoredEvent;
import io.pekkoraft.internal.admin.api.EntityApi.DeleteRequest;
import io.pekkoraft.internal.admin.api.EntityApi.DeletedEntity;
import io.pekkoraft.internal.admin.api.EntityApi.EventView;
import io.pekkoraft.internal.admin.api.EntityApi.EventsPage;
import io.pekkoraft.internal.admin.api.EntityApi.EventsRequest;
import io.pekkoraft.internal.admin.api.EntityApi.IdsPage;
import io.pekkoraft.internal.admin.api.EntityApi.IdsRequest;
import io.pekkoraft.internal.admin.api.EntityApi.RemovalPage;
import io.pekkoraft.internal.admin.api.EntityApi.RemovalRequest;
import io.pekkoraft.internal.admin.api.EntityApi.TypeNames;
import io.pekkoraft.internal.common.util.ApplicationCode;
import io.pekkoraft.internal.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.store.javadsl.StoredEntities;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes with which an operator lists, reads and deletes {@linkplain StoredEntities stored
 * entities}. All but the first show the application's data, so they need the admin token, if one is
 * set.
 *
 * <pre>
 *   GET  /raft/entities/types                                                the names of the types
 *   POST /raft/entities/list          {"type", "after"?, "limit"?}           a page of ids
 *   POST /raft/entities/events        {"type", "entity", "from"?, "limit"?}  a page of events
 *   POST /raft/entities/delete        {"type", "entity"}                     404 if there is no such entity
 *   POST /raft/entities/remove-type   {"type", "after"?, "minIdleSeconds"?}  409 if the type is in use
 * </pre>
 */
final class EntitiesRoute extends AdminDirectives {
  private static final int PAGE_SIZE = 1000;

  private final RaftStore store;

  EntitiesRoute(RaftStore store) {
    this.store = store;
  }

  Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("entities"),
        () ->
            concat(
                path(
                    "types",
                    () -> get(() -> answer(store.storedTypes().thenApply(TypeNames::new)))),
                path("list", () -> adminRead(answer(IdsRequest.class, this::list))),
                path("events", () -> adminRead(answer(EventsRequest.class, this::events))),
                path("delete", () -> adminPost(answer(DeleteRequest.class, this::deleteEntity))),
                path(
                    "remove-type",
                    () -> adminPost(answer(RemovalRequest.class, this::removeType)))));
  }

  private static int pageSize(Optional<Integer> limit) {
    int size = limit.orElse(PAGE_SIZE);
    require(size >= 1 && size <= PAGE_SIZE, "\"limit\" must be from 1 to " + PAGE_SIZE + ".");
    return size;
  }

  private CompletionStage<IdsPage> list(IdsRequest request) {
    var limit = pageSize(request.limit());
    return entitiesOf(request.type())
        .ids(request.after(), limit)
        .thenApply(ids -> new IdsPage(ids, ids.stream().skip(limit - 1).findFirst()));
  }

  private CompletionStage<EventsPage> events(EventsRequest request) {
    var entities = entitiesOf(request.type());
    var entity = notBlank("entity", request.entity());
    long from = request.from().orElse(1L);
    require(from >= 0, "\"from\" must not be negative.");
    return entities
        .events(entity, from, pageSize(request.limit()))
        .thenCompose(
            events -> {
              var views = events.stream().map(event -> view(event, entities)).toList();
              // The size of a page does not show whether it is the last.
              var later =
                  events.isEmpty()
                      ? CompletableFuture.completedStage(events)
                      : entities.events(entity, events.get(events.size() - 1).sequenceNr() + 1, 1);
              return later
                  .thenApply(found -> found.stream().map(StoredEvent::sequenceNr).findFirst())
                  .thenApply(next -> new EventsPage(entities.groupOf(entity), views, next));
            });
  }

  private CompletionStage<DeletedEntity> deleteEntity(DeleteRequest request) {
    return entitiesOf(request.type())
        .delete(notBlank("entity", request.entity()))
        .thenApply(
            existed -> {
              if (!existed) {
                throw new ProblemException(
                    StatusCodes.NOT_FOUND,
                    String.format(
                        Locale.ROOT,
                        "There is no entity %s of type %s. Check its type and id.",
                        request.entity(),
                        request.type()));
              }
              return new DeletedEntity(request.entity());
            });
  }

  private CompletionStage<RemovalPage> removeType(RemovalRequest request) {
    var minIdle =
        request.minIdleSeconds().map(Duration::ofSeconds).orElse(StoredEntities.DEFAULT_MIN_IDLE);
    require(!minIdle.isNegative(), "\"minIdleSeconds\" must not be negative.");
    var removal = entitiesOf(request.type()).removeSome(request.after(), minIdle);
    return failingWith(StatusCodes.CONFLICT, IllegalStateException.class, removal)
        .thenApply(step -> new RemovalPage(step.removed(), step.last()));
  }

  private StoredEntities entitiesOf(String type) {
    try {
      return store.storedEntities(notBlank("type", type));
    } catch (IllegalArgumentException e) {
      throw ProblemException.badRequest(e.getMessage());
    }
  }

  private static String notBlank(String field, String value) {
    require(!value.isBlank(), "\"" + field + "\" must not be blank.");
    return value;
  }

  private static void require(boolean isValid, String rule) {
    if (!isValid) {
      throw ProblemException.badRequest(rule);
    }
  }

  static EventView view(StoredEvent event, StoredEntities entities) {
    var tree = Optional.<JsonNode>empty();
    var text = Optional.<String>empty();
    var unreadable = Optional.<String>empty();
    try {
      tree = ApplicationCode.call(() -> entities.json(event));
      if (tree.isEmpty()) {
        text = Optional.of(ApplicationCode.call(() -> "" + entities.deserialize(event)));
      }
    } catch (ApplicationFailure e) {
      unreadable = Optional.of(e.getMessage());
    }
    var bytes = event.bytes().toArray();
    return new EventView(
        event.sequenceNr(),
        Optional.of(Long.toString(event.offset())),
        event.timestamp(),
        event.serializerId(),
        event.manifest(),
        event.adapterManifest(),
        bytes,
        new TreeSet<>(event.tags()),
        tree,
        text,
        unreadable);
  }
}
