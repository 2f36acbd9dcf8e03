package io.pekkoraft.internal.node.http;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi.Closing;
import io.pekkoraft.internal.ops.adminapi.ArchiveApi.OpenRequest;
import io.pekkoraft.internal.recovery.archive.ArchiveDamage;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import io.pekkoraft.internal.recovery.archive.UndeleteRequest;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP routes that inspect and control the archive, which is the cluster's continuous backup
 * for point-in-time recovery. The command-line tool {@code pekko-raft ctl} calls them. All routes
 * require the admin token (a shared secret under {@code pekko-raft.http}).
 *
 * <p>All routes use POST and are under {@code /raft/archive/}. A question mark denotes an optional
 * field of the JSON body.
 *
 * <ul>
 *   <li>{@code ranges} returns the periods of time that can be restored.
 *   <li>{@code address} returns the archive's location, so that the tool can read the archive
 *       directly.
 *   <li>{@code damage} tells the cluster about a corrupt or missing file that the tool has found in
 *       the archive. The body is an {@link ArchiveDamage}.
 *   <li>{@code undelete} re-creates a deleted entity from data that the tool has read from the
 *       archive. The body is an {@link UndeleteRequest} in CBOR. The status is 409 if the entity
 *       exists.
 *   <li>{@code claim} overrides the ownership check, which prevents two copies of a cluster from
 *       writing to the same location. It lets this cluster write to the archive although the check
 *       has forbidden it. The status is 409 if writing is not forbidden.
 *   <li>{@code base} requests a new base backup, which is a full backup in the archive.
 *   <li>{@code close} stops the cluster from accepting writes and uploads its last writes, so that
 *       a standby (a copy of the data that is kept up to date from the archive) can take over. The
 *       client repeats the request until the response reports completion.
 *   <li>{@code open} lets a closed cluster accept writes again. The body is {@code {"force"?}}.
 *       Without {@code force}, the status is normally 409 if a standby has been promoted to a new
 *       cluster.
 * </ul>
 */
final class ArchiveRoute extends AdminDirectives {
  /**
   * How long a {@code close} request waits before it responds that closing is still in progress.
   * The value is below Pekko HTTP's default request timeout.
   */
  private static final int MAX_CLOSE_WAIT_SECONDS = 15;

  /**
   * The path of the {@code undelete} route, which is exempt from the server's body size limit
   * because its body contains a whole entity. The route applies its own limit after it has checked
   * the admin token.
   */
  static final String UNDELETE_PATH = "/raft/archive/undelete";

  private static final Duration UNDELETE_BODY_TIMEOUT = Duration.ofSeconds(15);
  private static final Logger AUDIT = LoggerFactory.getLogger("io.pekkoraft.audit");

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
                path(
                    "ranges",
                    () ->
                        adminRead(() ->
                            answer(
                                withConflicts(
                                    archive().ranges().thenApply(ArchiveApi.Ranges::new))))),
                path("address", () -> adminRead(() -> complete(RaftJson.ok(archive().address())))),
                path(
                    "damage",
                    () ->
                        adminRead(
                            answer(
                                ArchiveDamage.class,
                                it -> archive().reportDamage(it).thenApply(done -> it)))),
                path(
                    "base",
                    () -> adminPost(() -> answer(withConflicts(store.backups().requestBase())))),
                path(
                    "claim",
                    () -> adminPost(() -> answer(withConflicts(store.backups().claimArchive())))),
                path("close", () -> adminPost(() -> answer(close()))),
                path("open", () -> adminPost(answer(OpenRequest.class, this::open))),
                path("undelete", () -> adminPost(AuditLog.WITHOUT_BODY, this::undelete))));
  }

  private ArchiveNode archive() {
    return JournalNode.find(system)
        .flatMap(JournalNode::archive)
        .orElseThrow(() ->
            new ProblemException(StatusCodes.CONFLICT, ArchiveNode.isOff(system).getMessage()));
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

  private Route undelete() {
    archive(); // If this node has no archive, fail now, before the possibly large body is read.
    return new RequestBodyLimit(Runtime.getRuntime().maxMemory() / 16, UNDELETE_BODY_TIMEOUT)
        .around(extractRequest(request -> answer(undelete(request))));
  }

  private CompletionStage<?> undelete(HttpRequest request) {
    var body = Bytes.wrap(((HttpEntity.Strict) request.entity()).getData().toArray());
    var undeletion = valid(() -> RaftCbor.read(body, UndeleteRequest.class));
    AUDIT.info(
        "Change of {}: undelete the entity{}.",
        PrintableText.line(undeletion.content().persistenceId()),
        undeletion.force() ? ", with force" : "");
    return withConflicts(undeletion.apply(JournalNode.get(system).client()));
  }

  private static <T> CompletionStage<T> withConflicts(CompletionStage<T> result) {
    return failingWith(
        StatusCodes.CONFLICT,
        BackupException.class,
        failingWith(StatusCodes.CONFLICT, SequenceConflict.class, result));
  }
}
