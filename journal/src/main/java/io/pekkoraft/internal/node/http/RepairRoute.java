package io.pekkoraft.internal.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.EntityApi.CleanupRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.PreviewRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ReplaceRequest;
import io.pekkoraft.internal.ops.repair.CleanupRun;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.EventReplacement;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes with which an operator deletes stored data of entities (a cleanup) or replaces
 * the payload of an event. Each operation has a preview, which reports its effects and risks
 * without changing anything. All routes require the admin token (a shared secret under {@code
 * pekko-raft.http}).
 *
 * <p>If an individual change is rejected as too risky, the response has status 200 and reports the
 * rejection in its body.
 *
 * <pre>
 *   POST /raft/entities/preview-cleanup      body: a {@link PreviewRequest}
 *   POST /raft/entities/cleanup              body: a {@link CleanupRequest}
 *   POST /raft/entities/preview-replacement  body: a {@link ReplaceRequest}
 *   POST /raft/entities/replacement          body: a {@link ReplaceRequest}
 * </pre>
 */
final class RepairRoute extends AdminDirectives {
  private final ActorSystem<?> system;

  RepairRoute(ActorSystem<?> system) {
    this.system = system;
  }

  Route route() {
    var preview =
        blocking(
            PreviewRequest.class, it -> runOf(it.namespace(), it.cleanup()).preview(it.after()));
    var cleanup =
        blocking(
            CleanupRequest.class, it -> runOf(it.namespace(), it.cleanup()).apply(it.versions()));
    var previewReplacement = blocking(ReplaceRequest.class, it -> replace(it, true));
    var replacement = blocking(ReplaceRequest.class, it -> replace(it, false));
    return pathPrefix(
        PathMatchers.segment("raft").slash("entities"),
        () ->
            concat(
                path("preview-cleanup", () -> adminRead(preview)),
                path("cleanup", () -> adminPost(cleanup)),
                // This preview runs the application's deserializers on bytes from the caller. It is
                // therefore authorized like a change, so a server that is configured as read-only
                // rejects it.
                path(
                    "preview-replacement",
                    () -> adminPost(AuditLog.WITHOUT_BODY, previewReplacement)),
                path("replacement", () -> adminPost(AuditLog.WITHOUT_BODY, replacement))));
  }

  private <T extends Record> Supplier<Route> blocking(Class<T> body, Function<T, ?> action) {
    return answer(
        body,
        request ->
            failingWith(
                StatusCodes.CONFLICT,
                IllegalStateException.class,
                CompletableFuture.supplyAsync(
                    () -> action.apply(request), RaftDispatchers.clients(system))));
  }

  private CleanupRun runOf(Optional<String> namespace, CleanupScope cleanup) {
    return new CleanupRun(
        system,
        cleanup,
        changesIn(namespace),
        JournalNode.get(system).store().removalGuard()::requireUnused);
  }

  private RepairReport replace(ReplaceRequest request, boolean isPreview) {
    var codec = new PayloadCodec(system);
    var edit = valid(() -> editOf(request, codec));
    long offset = valid(() -> Long.valueOf(request.offset()));
    return new EventReplacement(
            request.id(), request.sequenceNr(), offset, request.sha256(), edit, request.options())
        .run(system, changesIn(request.namespace()), isPreview);
  }

  private static UnaryOperator<Payload> editOf(ReplaceRequest request, PayloadCodec codec) {
    return request.fromJson()
        ? codec.editTo(
            request.serializerId(),
            request.manifest(),
            AdminJson.read(request.base64(), JsonNode.class))
        : old ->
            new Payload(request.serializerId(), request.manifest(), Bytes.wrap(request.base64()));
  }

  private EntityChanges changesIn(Optional<String> namespace) {
    var timeout = system.settings().config().getDuration("pekko-raft.client.timeout");
    return new EntityChanges(
        JournalNode.get(system).client(), timeout, EntitiesRoute.namespaceOf(namespace));
  }
}
