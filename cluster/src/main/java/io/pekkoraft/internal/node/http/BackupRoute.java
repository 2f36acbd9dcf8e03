package io.pekkoraft.internal.node.http;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.recovery.backup.BackupExclusions;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import java.io.InputStream;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.japi.function.Creator;
import org.apache.pekko.stream.javadsl.StreamConverters;

/**
 * The HTTP routes that {@code pekko-raft ctl backup} calls. A backup contains all of the
 * application's data, so every route requires the admin token (a shared secret under {@code
 * pekko-raft.http}). The routes do not change that data, so even a server that is configured to
 * reject all changes serves them.
 *
 * <pre>
 *   POST /raft/backup            streams a new backup, as fast as the client reads it; the
 *                                parameters without-node and without-group may be repeated
 *   POST /raft/backup/complete   reports that the client has stored the whole backup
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
                pathEnd(() -> auditedRead(() -> extractRequest(this::backup))),
                path("complete", () -> adminRead(() -> extractRequest(this::announce)))));
  }

  private Route backup(HttpRequest request) {
    var query = request.getUri().query();
    var exclusions =
        new BackupExclusions(
            Set.copyOf(query.getAll("without-node")), Set.copyOf(query.getAll("without-group")));
    return complete(
        stream(() -> node.stream(exclusions))
            .addHeader(RawHeader.create(BackupNode.ALL_NODES_HEADER, "true")));
  }

  static HttpResponse stream(Creator<InputStream> backup) {
    return HttpResponse.create()
        .withEntity(
            HttpEntities.createChunked(
                ContentTypes.parse(BackupNode.MEDIA_TYPE),
                StreamConverters.fromInputStream(backup, CHUNK_BYTES)));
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
