package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.export.ExportOffset;
import io.pekkoraft.internal.store.SequenceConflict;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The HTTP routes that {@code pekko-raft ctl export} calls. The tool downloads a backup of the
 * event store and reads it locally. An incremental export contains only the writes after a given
 * offset. The routes are protected like those of {@link BackupRoute}.
 *
 * <pre>
 *   POST /raft/export/offset     returns the offset at which the next incremental export
 *                                continues; the body is an {@link ExportOffset.Request}
 *   POST /raft/export/files      streams a backup that contains only the event store
 * </pre>
 */
final class ExportRoute extends AdminDirectives {
  private final ActorSystem<?> system;

  ExportRoute(ActorSystem<?> system) {
    this.system = system;
  }

  Route route() {
    var backups = BackupNode.get(system);
    return pathPrefix(
        PathMatchers.segment("raft").slash("export"),
        () ->
            concat(
                path("offset", () -> adminRead(answer(ExportOffset.Request.class, this::offset))),
                path(
                    "files",
                    () ->
                        auditedRead(
                            () -> complete(BackupRoute.stream(backups::streamContribution))))));
  }

  private CompletionStage<?> offset(ExportOffset.Request request) {
    require(request.after().orElse(0L) >= 0, "An offset must not be negative.");
    return failingWith(
        StatusCodes.CONFLICT,
        SequenceConflict.class,
        ExportOffset.find(JournalNode.get(system).client(), request));
  }
}
