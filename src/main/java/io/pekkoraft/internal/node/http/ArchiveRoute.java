package io.pekkoraft.internal.node.http;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.node.operator.EntityReader;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi.Closing;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi.EntityRequest;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi.OpenRequest;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi.RangesRequest;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi.Reply;
import io.pekkoraft.internal.ops.adminapi.EntityApi;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ItemsPage;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import io.pekkoraft.internal.recovery.archive.ArchiveReads;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.client.StoredValues;
import io.pekkoraft.store.javadsl.RaftStore;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes of this node's archive. They need the admin token, if one is set.
 *
 * <pre>
 *   POST /raft/archive/ranges     {"verify"?}                            what can be restored
 *   POST /raft/archive/events     {"namespace"?, "id", "time", "from"?}  a page of events as of a time
 *   POST /raft/archive/undelete   {"namespace"?, "id", "time", "force"?} 409 if the entity exists
 *   POST /raft/archive/claim                                             409 unless it is refused
 *   POST /raft/archive/base                                              asks for a base backup
 *   POST /raft/archive/close                                             repeat until it is complete
 *   POST /raft/archive/open       {"force"?}                             409 after a promotion
 * </pre>
 */
final class ArchiveRoute extends AdminDirectives {
  /** Below the request timeout of Pekko HTTP. */
  private static final int MAX_CLOSE_WAIT_SECONDS = 15;

  private final ActorSystem<?> system;
  private final RaftStore store;

  ArchiveRoute(ActorSystem<?> system) {
    this.system = system;
    this.store = RaftStore.get(system);
  }

  Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("archive"),
        () ->
            concat(
                path("ranges", () -> adminRead(answer(RangesRequest.class, this::ranges))),
                path("events", () -> adminRead(answer(EntityRequest.class, this::events))),
                path(
                    "base",
                    () -> adminPost(() -> answer(withConflicts(store.backups().requestBase())))),
                path(
                    "claim",
                    () -> adminPost(() -> answer(withConflicts(store.backups().claimArchive())))),
                path("close", () -> adminPost(() -> answer(close()))),
                path("open", () -> adminPost(answer(OpenRequest.class, this::open))),
                path(
                    "undelete",
                    () -> adminPost(answer(ArchiveApi.UndeleteRequest.class, this::undelete)))));
  }

  private ArchiveNode archive() {
    return Node.find(system)
        .flatMap(Node::archive)
        .orElseThrow(
            () ->
                new ProblemException(StatusCodes.CONFLICT, ArchiveNode.isOff(system).getMessage()));
  }

  private ArchiveReads reads() {
    return archive().reads();
  }

  private CompletionStage<Closing> close() {
    var closed = archive().orderlyStop().close().thenApply(done -> new Closing(true));
    return withConflicts(
        closed
            .toCompletableFuture()
            .completeOnTimeout(new Closing(false), MAX_CLOSE_WAIT_SECONDS, TimeUnit.SECONDS));
  }

  private CompletionStage<?> open(OpenRequest request) {
    var archive = archive();
    var opened = archive.orderlyStop().open(request.force().orElse(false));
    return withConflicts(opened.thenApply(done -> archive.status()));
  }

  private CompletionStage<?> ranges(RangesRequest request) {
    return reply(
        reads().ranges(request.verify().orElse(false)),
        "ranges",
        CompletableFuture::completedStage);
  }

  private CompletionStage<?> events(EntityRequest request) {
    return reply(
        reads().entity(idOf(request), request.time()),
        "page",
        copy -> {
          var entities = new EntityReader(system, Namespace.named(request.namespace().orElse("")));
          var page = copy.events(request.from().orElse(1L), EntityApi.PAGE_SIZE);
          return CompletableFuture.completedStage(
              new ItemsPage(
                  entities.groupOf(request.id()),
                  StoredItems.of(StoredValues.events(request.id(), page), entities),
                  Optional.of(page).filter(EventPage::hasMore).map(EventPage::nextSequenceNr)));
        });
  }

  private CompletionStage<?> undelete(ArchiveApi.UndeleteRequest request) {
    var id = EntitiesRoute.namespaceOf(request.namespace()).qualify(request.id());
    return reply(
        reads().entity(id, request.time()),
        "undeleted",
        copy -> reads().undelete(id, copy, request.force()));
  }

  private static String idOf(EntityRequest request) {
    return EntitiesRoute.namespaceOf(request.namespace()).qualify(request.id());
  }

  /**
   * @param component of a {@link Reply}
   */
  private static <T, R> CompletionStage<Map<String, Object>> reply(
      CompletionStage<ArchiveReads.Outcome<T>> read,
      String component,
      Function<T, CompletionStage<R>> finish) {
    return withConflicts(
        read.thenCompose(
            outcome ->
                outcome.result().isEmpty()
                    ? CompletableFuture.completedStage(
                        Map.<String, Object>of("pending", outcome.progress()))
                    : finish
                        .apply(outcome.result().get())
                        .thenApply(result -> Map.<String, Object>of(component, result))));
  }

  private static <T> CompletionStage<T> withConflicts(CompletionStage<T> result) {
    return failingWith(
        StatusCodes.CONFLICT,
        BackupException.class,
        failingWith(StatusCodes.CONFLICT, SequenceConflict.class, result));
  }
}
