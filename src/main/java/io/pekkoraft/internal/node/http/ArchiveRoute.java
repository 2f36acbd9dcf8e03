package io.pekkoraft.internal.node.http;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.node.Node;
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
 * The routes of this node's archive. They need the admin token, if one is set.
 *
 * <pre>
 *   POST /raft/archive/ranges                                            what can be restored
 *   POST /raft/archive/address                                           where a command reads it
 *   POST /raft/archive/damage     {"isBase", "segment", "reason"}        what a command has found
 *   POST /raft/archive/undelete   an {@link UndeleteRequest} in CBOR     409 if the entity exists
 *   POST /raft/archive/claim                                             409 unless it is refused
 *   POST /raft/archive/base                                              asks for a base backup
 *   POST /raft/archive/close                                             repeat until it is complete
 *   POST /raft/archive/open       {"force"?}                             409 after a promotion
 * </pre>
 */
final class ArchiveRoute extends AdminDirectives {
  /** Below the request timeout of Pekko HTTP. */
  private static final int MAX_CLOSE_WAIT_SECONDS = 15;

  /** This route limits its body itself, after it has checked the token. An entity can be large. */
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
                        adminRead(
                            () ->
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
    return Node.find(system)
        .flatMap(Node::archive)
        .orElseThrow(
            () ->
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
    archive(); // Fails on a node without an archive, before the body is read.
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
    return withConflicts(undeletion.apply(Node.get(system).client()));
  }

  private static <T> CompletionStage<T> withConflicts(CompletionStage<T> result) {
    return failingWith(
        StatusCodes.CONFLICT,
        BackupException.class,
        failingWith(StatusCodes.CONFLICT, SequenceConflict.class, result));
  }
}
