package io.pekkoraft.internal.node.http;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.stream.javadsl.StreamConverters;

/**
 * The routes of {@code pekko-raft ctl backup}. A backup has all of the application's data, so both
 * need the admin token, if one is set. Neither changes that data, so a read-only server serves
 * them.
 *
 * <pre>
 *   POST /raft/backup            streams a new backup, at the pace of the client
 *   POST /raft/backup/complete   reports that the client has stored it
 * </pre>
 */
final class BackupRoute extends AdminDirectives {
  private static final int CHUNK_BYTES = 128 << 10;

  private final BackupNode node;

  BackupRoute(ActorSystem<?> system) {
    this.node = BackupNode.get(system);
  }

  Route route() {
    return pathPrefix(
        PathMatchers.segment("raft").slash("backup"),
        () ->
            concat(
                pathEnd(() -> auditedRead(() -> complete(stream()))),
                path("complete", () -> adminRead(() -> extractRequest(this::announce)))));
  }

  private HttpResponse stream() {
    return HttpResponse.create()
        .withEntity(
            HttpEntities.createChunked(
                ContentTypes.parse(BackupNode.MEDIA_TYPE),
                StreamConverters.fromInputStream(node::stream, CHUNK_BYTES)));
  }

  private Route announce(HttpRequest request) {
    try {
      var backup =
          AdminJson.read(
              ((HttpEntity.Strict) request.entity()).getData().toArray(), BackupInfo.class);
      return answer(node.announce(backup).thenApply(done -> backup));
    } catch (IllegalArgumentException e) {
      throw new ProblemException(StatusCodes.BAD_REQUEST, "The body does not describe a backup.");
    }
  }
}
