package io.pekkoraft.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.internal.util.Causes;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import io.pekkoraft.sharding.SerializedEntity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.util.Base64;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes with which an operator inspects and repairs single entities of one type. An entity is
 * set aside, and its commands are refused, when its state or events can't be loaded.
 *
 * <pre>
 *   GET  /raft/entities           the entities that are set aside, with the reasons
 *   POST /raft/entities/export    {"entity": ID} returns its state and events, in base64
 *   POST /raft/entities/replace   replaces an entity; the body is the edited output of export
 *   POST /raft/entities/delete    deletes an entity; the body is the output of export
 * </pre>
 */
public final class EntitiesRoute extends AdminDirectives {
  private static final String[] FIELDS = {
    "entity", "version", "writerEpoch", "state", "events", "setAsideReason"
  };

  private final RaftSharding sharding;
  private final EntityTypeKey<?> type;

  private EntitiesRoute(RaftSharding sharding, EntityTypeKey<?> type) {
    this.sharding = sharding;
    this.type = type;
  }

  /**
   * Creates the route, which must be bound by {@link RaftHttp}.
   *
   * @param type an entity type that was started on this node
   */
  public static Route of(RaftSharding sharding, EntityTypeKey<?> type) {
    return new EntitiesRoute(sharding, type).route();
  }

  private Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("entities"),
        () ->
            concat(
                pathEnd(() -> get(() -> completeWithFuture(listSetAside()))),
                actionRoute(
                    "export",
                    body ->
                        sharding.serializedEntity(type, body.text("entity")).thenApply(this::json)),
                actionRoute(
                    "replace",
                    body ->
                        sharding
                            .replaceEntity(type, entity(body))
                            .thenApply(done -> confirmation("replaced"))),
                actionRoute(
                    "delete",
                    body ->
                        sharding
                            .deleteEntity(type, entity(body))
                            .thenApply(done -> confirmation("deleted")))));
  }

  private Route actionRoute(String name, Function<JsonBody, CompletionStage<ObjectNode>> action) {
    return path(
        name,
        () ->
            adminPost(
                () ->
                    extractRequest(
                        request ->
                            completeWithFuture(
                                runAndRespond(
                                    () -> action.apply(JsonBody.ofAnySize(request, FIELDS)))))));
  }

  /**
   * Runs an action and converts its outcome to a response. The status is 422 if the action rejects
   * its arguments at once, for example content that can't be loaded; 404 if the entity does not
   * exist; and 409 if the entity has changed since the export.
   */
  private static CompletionStage<HttpResponse> runAndRespond(
      Supplier<CompletionStage<ObjectNode>> action) {
    CompletionStage<ObjectNode> json;
    try {
      json = action.get();
    } catch (IllegalArgumentException e) {
      throw new ProblemException(StatusCodes.UNPROCESSABLE_CONTENT, e.getMessage());
    }
    return json.handle(
        (result, failure) -> {
          var cause = Causes.unwrapped(failure);
          if (cause instanceof IllegalArgumentException) {
            throw new ProblemException(StatusCodes.NOT_FOUND, cause.getMessage());
          } else if (cause instanceof IllegalStateException) {
            throw new ProblemException(StatusCodes.CONFLICT, cause.getMessage());
          } else if (cause != null) {
            throw new CompletionException(cause);
          }
          return RaftJson.ok(result);
        });
  }

  private CompletionStage<HttpResponse> listSetAside() {
    return sharding
        .setAside(type)
        .thenApply(
            reasonsByEntity -> {
              var json = RaftJson.object().put("type", type.name());
              var entities = json.putObject("setAside");
              reasonsByEntity.forEach(entities::put);
              return RaftJson.ok(json);
            });
  }

  private static ObjectNode confirmation(String action) {
    return RaftJson.object().put("done", action);
  }

  private ObjectNode json(SerializedEntity entity) {
    var base64 = Base64.getEncoder();
    var json =
        RaftJson.object()
            .put("entity", entity.entityId())
            .put("version", entity.version().number())
            // The epoch is a string, because many JSON tools lose precision in 64-bit numbers.
            .put("writerEpoch", Long.toString(entity.version().writerEpoch().value()))
            .put("setAsideReason", entity.setAsideReason())
            .put("state", base64.encodeToString(entity.state()));
    var events = json.putArray("events");
    entity.events().forEach(event -> events.add(base64.encodeToString(event)));
    return json;
  }

  private static SerializedEntity entity(JsonBody body) {
    return new SerializedEntity(
        body.text("entity"),
        new EntityVersion(
            body.requiredNumber("version"), new WriterEpoch(body.numberFromText("writerEpoch"))),
        body.base64("state"),
        body.base64List("events"),
        /* setAsideReason= */ "");
  }
}
