package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.projection.admin.ProjectionApi.Changed;
import io.pekkoraft.internal.projection.admin.ProjectionApi.NoFields;
import io.pekkoraft.internal.projection.admin.ProjectionApi.PauseRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RebuildRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RetireRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RowRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RowsRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.SetOffsetRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.SkipRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.SkippedEvents;
import io.pekkoraft.internal.projection.admin.ProjectionMonitor;
import io.pekkoraft.internal.projection.admin.ProjectionReader;
import io.pekkoraft.store.javadsl.ProjectionAdmin;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes with which an operator inspects and controls projections and their views. A view
 * is a set of tables in the event store (the replicated journal) that a projection fills. An
 * instance is the part of a projection that has one {@code ProjectionId}, and has its own offset. A
 * rebuild lets a projection process all events again, and fills new rows beside the view's old rows
 * until readers switch to the new rows. {@link ProjectionAdmin} performs the changes and describes
 * each of them, including the effect of {@code force}.
 *
 * <p>{@code GET /raft/projections} lists all projections. It does not require the admin token (a
 * shared secret under {@code pekko-raft.http}), so its response omits texts that could reveal
 * application data, such as exception messages, and without the token also the keys of instances.
 * The other routes use POST, are under {@code /raft/projections/}, identify the projection by the
 * query parameter {@code name}, and require the admin token. Row keys are sent in the body, because
 * they may be personal data and proxies log URLs.
 *
 * <p>The table shows the fields of each JSON body, with a question mark for an optional field, and
 * the typical error status or the purpose:
 *
 * <pre>
 *   status                                   returns the status of the projection
 *   pause, resume    {"instance"?}
 *   rebuild          {"force"?}              409 if events that the rebuild needs have been
 *                                            deleted, or may have been
 *   cancel-rebuild                           409 if no rebuild is in progress
 *   finish-rebuild   {"force"?}              409 if no rebuild is in progress, or if the rebuild
 *                                            does not read all tags and entity types
 *                                            from which the old rows were filled
 *   accept-gap                               accepts the events that the projection has missed
 *   roll-back                                lets an older release of the application
 *                                            overwrite the rows of a newer release, which is
 *                                            normally refused
 *   drop                                     removes the projection and its view; 409 unless
 *                                            each instance is paused or stopped
 *   retire           {"instance", "force"?}  declares that an instance is no longer used; 409
 *                                            if it may be running, or has unprocessed events
 *   skip             {"instance", "offset"}  skips the event at this offset, on which the
 *                                            instance is failing
 *   skipped                                  lists the events that the projection has skipped
 *   set-offset       {"instance", "force"?,  makes a paused instance continue after an offset
 *                     "after" or "from"}     ("after"), or from a time ("from")
 *   rows             {"table"?, "within"?,   returns a page of the rows of a table
 *                     "prefix"?, "after"?,
 *                     "limit"?}
 *   row, delete-row  {"table"?, "key"}       404 if there is no such row
 * </pre>
 *
 * <p>A row key is a list of parts, such as a customer and an order number. The {@code rows} route
 * returns the rows whose first key parts equal the list {@code "within"}, and whose next key part
 * starts with {@code "prefix"} (or equals it, for a number or an instant). In that route, {@code
 * "after"} is the paging token from the previous page. See {@link ProjectionReader#rows} for
 * details.
 */
final class ProjectionsRoute extends AdminDirectives {
  private final ProjectionAdmin admin;
  private final ProjectionReader reader;
  private final ProjectionMonitor monitor;

  ProjectionsRoute(ActorSystem<?> system) {
    this.admin = RaftStore.get(system).projections();
    this.monitor = JournalNode.get(system).maintenance().projections();
    this.reader = new ProjectionReader(system, JournalNode.get(system).client(), monitor);
  }

  Route route() {
    var status = named(NoFields.class, (name, body) -> admin.status(name));
    var rebuild = change(RebuildRequest.class, (name, body) -> admin.rebuild(name, body.force()));
    var cancel = change(NoFields.class, (name, body) -> admin.cancelRebuild(name));
    var finish =
        change(RebuildRequest.class, (name, body) -> admin.finishRebuild(name, body.force()));
    var acceptGap = change(NoFields.class, (name, body) -> admin.acceptGap(name));
    var rollBack = change(NoFields.class, (name, body) -> admin.rollBack(name));
    var drop = change(NoFields.class, (name, body) -> admin.drop(name));
    var retire =
        change(
            RetireRequest.class, (name, body) -> admin.retire(name, body.instance(), body.force()));
    var deleteRow = change(RowRequest.class, this::deleteRow);
    return pathPrefix(
        PathMatchers.segment("raft").slash("projections"),
        () ->
            concat(
                pathEnd(() -> get(this::overview)),
                path("status", () -> adminRead(status)),
                path("pause", () -> adminPost(change(PauseRequest.class, this::pause))),
                path("resume", () -> adminPost(change(PauseRequest.class, this::resume))),
                path("rebuild", () -> adminPost(rebuild)),
                path("cancel-rebuild", () -> adminPost(cancel)),
                path("finish-rebuild", () -> adminPost(finish)),
                path("accept-gap", () -> adminPost(acceptGap)),
                path("roll-back", () -> adminPost(rollBack)),
                path("drop", () -> adminPost(drop)),
                path("retire", () -> adminPost(retire)),
                path("skip", () -> adminPost(change(SkipRequest.class, this::skip))),
                path("skipped", () -> adminRead(named(NoFields.class, this::skipped))),
                path(
                    "set-offset", () -> adminPost(change(SetOffsetRequest.class, this::setOffset))),
                path("rows", () -> adminRead(named(RowsRequest.class, this::rows))),
                path("row", () -> adminRead(named(RowRequest.class, this::row))),
                path("delete-row", () -> adminPost(AuditLog.WITHOUT_BODY, deleteRow))));
  }

  private Route overview() {
    return extractRequest(
        request -> answer(monitor.overview().thenApply(StatusRedaction.of(request)::projections)));
  }

  private CompletionStage<?> pause(String name, PauseRequest request) {
    return request.instance().map(it -> admin.pause(name, it)).orElseGet(() -> admin.pause(name));
  }

  private CompletionStage<?> resume(String name, PauseRequest request) {
    return request.instance().map(it -> admin.resume(name, it)).orElseGet(() -> admin.resume(name));
  }

  private CompletionStage<?> skip(String name, SkipRequest request) {
    return admin.skip(name, request.instance(), request.offset());
  }

  private CompletionStage<?> skipped(String name, NoFields request) {
    // The response has the total number of skipped events and a list that may contain only some of
    // them. Read the total first. In the opposite order, an event that is skipped between the two
    // reads would make the total exceed the list, so a complete list would appear truncated.
    return admin
        .status(name)
        .thenCompose(status ->
            reader
                .skipped(name)
                .thenApply(it -> new SkippedEvents(Math.max(status.skipped(), it.size()), it)));
  }

  private CompletionStage<?> setOffset(String name, SetOffsetRequest request) {
    require(
        request.after().isPresent() != request.from().isPresent(),
        "Give either an offset in \"after\", or a time in \"from\".");
    return request.after().isPresent()
        ? admin.setOffset(name, request.instance(), request.after().get(), request.force())
        : admin.setOffset(name, request.instance(), request.from().get(), request.force());
  }

  private CompletionStage<?> rows(String name, RowsRequest request) {
    var limit = request.limit().orElse(ProjectionReader.MAX_PAGE_SIZE);
    var within = validKey(request.within().orElse(List.of()));
    var prefix = validKey(List.of(request.prefix().orElse(""))).get(0);
    return reader.rows(name, request.table().orElse(""), within, prefix, request.after(), limit);
  }

  private CompletionStage<?> row(String name, RowRequest request) {
    return reader
        .row(name, request.table().orElse(""), validKey(request.key()))
        .thenApply(it -> it.orElseThrow(() -> noRow(name)));
  }

  private CompletionStage<?> deleteRow(String name, RowRequest request) {
    return admin
        .deleteRow(name, request.table().orElse(""), validKey(request.key()))
        .thenAccept(existed -> {
          if (!existed) {
            throw noRow(name);
          }
        });
  }

  /**
   * Returns the parts of a row key, or fails the request with status 400 if a part is null or is
   * not valid Unicode. The error message does not contain the key, which may be personal data.
   */
  private static List<String> validKey(List<String> parts) {
    for (var part : parts) {
      require(
          part != null && StandardCharsets.UTF_8.newEncoder().canEncode(part),
          "A key must be valid Unicode.");
    }
    return parts;
  }

  private static NoSuchElementException noRow(String name) {
    return new NoSuchElementException("View " + name + " has no row with this key.");
  }

  private <T extends Record> Supplier<Route> change(
      Class<T> type, BiFunction<String, T, CompletionStage<?>> action) {
    return named(type, (name, body) -> action.apply(name, body).thenApply(it -> new Changed(name)));
  }

  private <T extends Record> Supplier<Route> named(
      Class<T> type, BiFunction<String, T, CompletionStage<?>> action) {
    return () ->
        extractRequest(request -> {
          var name = request.getUri().query().getOrElse("name", "");
          require(!name.isEmpty(), "Name the projection, as in ?name=balances.");
          CompletionStage<?> result =
              CompletableFuture.completedStage(JsonBody.of(request, type))
                  .thenCompose(body -> action.apply(name, body));
          result = failingWith(StatusCodes.BAD_REQUEST, IllegalArgumentException.class, result);
          result = failingWith(StatusCodes.NOT_FOUND, NoSuchElementException.class, result);
          return answer(failingWith(StatusCodes.CONFLICT, IllegalStateException.class, result));
        });
  }
}
