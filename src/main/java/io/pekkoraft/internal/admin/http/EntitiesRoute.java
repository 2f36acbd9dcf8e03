package io.pekkoraft.internal.admin.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.internal.common.util.ApplicationCode;
import io.pekkoraft.internal.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.sharding.StoredEvent;
import io.pekkoraft.sharding.javadsl.StoredEntities;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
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
 *   POST /raft/entities/remove-type   {"type", "after"?}                     409 if this node runs the type
 * </pre>
 *
 * <p>While a response has the field {@code next}, repeat the request with its value as {@code
 * after} or {@code from}.
 */
final class EntitiesRoute extends AdminDirectives {
  private static final int PAGE_SIZE = 1000;

  private final EventStoreAdmin store;

  private EntitiesRoute(EventStoreAdmin store) {
    this.store = store;
  }

  static Route of(EventStoreAdmin store) {
    return new EntitiesRoute(store).route();
  }

  private Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("entities"),
        () ->
            concat(
                path("types", () -> get(() -> completeWithFuture(types().thenApply(RaftJson::ok)))),
                path("list", () -> adminRead(answer(this::list, "type", "after", "limit"))),
                path(
                    "events",
                    () -> adminRead(answer(this::events, "type", "entity", "from", "limit"))),
                path("delete", () -> adminPost(answer(this::deleteEntity, "type", "entity"))),
                path("remove-type", () -> adminPost(answer(this::removeType, "type", "after")))));
  }

  private Supplier<Route> answer(
      Function<JsonBody, CompletionStage<ObjectNode>> action, String... fields) {
    return () ->
        extractRequest(
            request ->
                completeWithFuture(
                    action.apply(JsonBody.of(request, fields)).thenApply(RaftJson::ok)));
  }

  private CompletionStage<ObjectNode> types() {
    return store
        .storedTypes()
        .thenApply(
            types -> {
              var json = RaftJson.object();
              types.forEach(json.putArray("types")::add);
              return json;
            });
  }

  private static int limitOf(JsonBody body) {
    var limit = body.optionalNumber("limit").orElse(PAGE_SIZE);
    if (limit < 1 || limit > PAGE_SIZE) {
      throw new ProblemException(
          StatusCodes.BAD_REQUEST, "\"limit\" must be from 1 to " + PAGE_SIZE + ".");
    }
    return (int) limit;
  }

  private CompletionStage<ObjectNode> list(JsonBody body) {
    var limit = limitOf(body);
    return entitiesOf(body)
        .ids(body.optionalText("after"), limit)
        .thenApply(
            ids -> {
              var json = RaftJson.object();
              ids.forEach(json.putArray("entities")::add);
              return ids.size() < limit ? json : json.put("next", ids.get(limit - 1));
            });
  }

  private CompletionStage<ObjectNode> events(JsonBody body) {
    var entities = entitiesOf(body);
    var entity = body.text("entity");
    var json = RaftJson.object().put("group", entities.groupOf(entity));
    var array = json.putArray("events");
    return entities
        .events(entity, body.optionalNumber("from").orElse(1), limitOf(body))
        .thenCompose(
            events -> {
              events.forEach(event -> array.add(json(event, entities)));
              // The size of a page does not show whether it is the last.
              return events.isEmpty()
                  ? CompletableFuture.completedStage(events)
                  : entities.events(entity, events.get(events.size() - 1).sequenceNr() + 1, 1);
            })
        .thenApply(later -> later.isEmpty() ? json : json.put("next", later.get(0).sequenceNr()));
  }

  private CompletionStage<ObjectNode> deleteEntity(JsonBody body) {
    var entity = body.text("entity");
    return entitiesOf(body)
        .delete(entity)
        .thenApply(
            existed -> {
              if (!existed) {
                throw new ProblemException(
                    StatusCodes.NOT_FOUND,
                    "There is no entity "
                        + entity
                        + " of type "
                        + body.text("type")
                        + ". Check its type and id.");
              }
              return RaftJson.object().put("deleted", entity);
            });
  }

  private CompletionStage<ObjectNode> removeType(JsonBody body) {
    return entitiesOf(body)
        .removeSome(body.optionalText("after"))
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedStage(
                    Causes.unwrapped(failure) instanceof IllegalStateException inUse
                        ? new ProblemException(StatusCodes.CONFLICT, inUse.getMessage())
                        : failure))
        .thenApply(
            step -> {
              var json = RaftJson.object().put("removed", step.removed());
              step.last().ifPresent(last -> json.put("next", last));
              return json;
            });
  }

  private StoredEntities entitiesOf(JsonBody body) {
    try {
      return store.storedEntities(body.text("type"));
    } catch (IllegalArgumentException e) {
      throw new ProblemException(StatusCodes.BAD_REQUEST, e.getMessage());
    }
  }

  private static ObjectNode json(StoredEvent event, StoredEntities entities) {
    var json =
        RaftJson.object()
            .put("sequenceNr", event.sequenceNr())
            .put("timestamp", event.timestamp().toString())
            .put("serializerId", event.serializerId())
            .put("manifest", event.manifest())
            .put("adapterManifest", event.adapterManifest())
            .put(
                "base64",
                UTF_8.decode(Base64.getEncoder().encode(event.bytes().buffer())).toString());
    event.tags().stream().sorted().forEach(json.putArray("tags")::add);
    try {
      return ApplicationCode.call(
          () ->
              entities
                  .json(event)
                  .map(tree -> json.<ObjectNode>set("event", tree))
                  .orElseGet(() -> json.put("text", String.valueOf(entities.deserialize(event)))));
    } catch (ApplicationFailure e) {
      return json.put("unreadable", e.getMessage());
    }
  }
}
