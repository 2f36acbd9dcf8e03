package io.pekkoraft.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.internal.util.ApplicationCode;
import io.pekkoraft.internal.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.util.Causes;
import io.pekkoraft.sharding.StoredEvent;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.sharding.javadsl.StoredEntities;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes with which an operator lists, reads and deletes {@linkplain StoredEntities stored
 * entities}. They show the application's data, so all of them need the admin token, if one is set.
 *
 * <pre>
 *   POST /raft/entities/list          {"type", "after"?}           a page of ids
 *   POST /raft/entities/events        {"type", "entity", "from"?}  a page of events
 *   POST /raft/entities/delete        {"type", "entity"}           404 if there is no such entity
 *   POST /raft/entities/remove-type   {"type", "after"?}           409 if this node runs the type
 * </pre>
 *
 * <p>While a response has the field {@code next}, repeat the request with its value as {@code
 * after} or {@code from}.
 */
public final class EntitiesRoute extends AdminDirectives {
  private static final int PAGE_SIZE = 1000;

  private final RaftSharding sharding;

  private EntitiesRoute(RaftSharding sharding) {
    this.sharding = sharding;
  }

  /** Creates the route for all entity types. It must be bound by {@link RaftHttp}. */
  public static Route of(RaftSharding sharding) {
    return new EntitiesRoute(sharding).route();
  }

  private Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("entities"),
        () ->
            concat(
                action("list", this::list, "type", "after"),
                action("events", this::events, "type", "entity", "from"),
                action("delete", this::deleteEntity, "type", "entity"),
                action("remove-type", this::removeType, "type", "after")));
  }

  private Route action(
      String name, Function<JsonBody, CompletionStage<ObjectNode>> action, String... fields) {
    return path(
        name,
        () ->
            adminPost(
                () ->
                    extractRequest(
                        request ->
                            completeWithFuture(
                                action
                                    .apply(JsonBody.of(request, fields))
                                    .thenApply(RaftJson::ok)))));
  }

  private CompletionStage<ObjectNode> list(JsonBody body) {
    return entitiesOf(body)
        .ids(body.optionalText("after"), PAGE_SIZE)
        .thenApply(
            ids -> {
              var json = RaftJson.object();
              ids.forEach(json.putArray("entities")::add);
              return ids.size() < PAGE_SIZE ? json : json.put("next", ids.get(PAGE_SIZE - 1));
            });
  }

  private CompletionStage<ObjectNode> events(JsonBody body) {
    var entities = entitiesOf(body);
    return entities
        .events(body.text("entity"), body.optionalNumber("from").orElse(1), PAGE_SIZE)
        .thenApply(
            events -> {
              var json = RaftJson.object();
              var array = json.putArray("events");
              for (var event : events) {
                array.add(json(event, entities));
                json.put("next", event.sequenceNr() + 1);
              }
              return json;
            });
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
      return sharding.storedEntities(body.text("type"));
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
      return json.put(
          "text", ApplicationCode.call(() -> String.valueOf(entities.deserialize(event))));
    } catch (ApplicationFailure e) {
      return json.put("unreadable", e.getMessage());
    }
  }
}
