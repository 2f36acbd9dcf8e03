package io.pekkoraft.guide;

import io.pekkoraft.projection.javadsl.RaftProjection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;

/**
 * The example of projections.md that stores only an offset, and begins at that of its former table.
 */
final class Publisher {
  private Publisher() {}

  static <E> Projection<E> projection(
      ProjectionId id,
      SourceProvider<Offset, E> source,
      Function<E, CompletionStage<Done>> publish) {
    return RaftProjection.atLeastOnce(id, source, () -> Handler.fromFunction(publish::apply))
        .withSaveOffset(100, Duration.ofMillis(500));
  }

  static <E> SourceProvider<Offset, E> continuing(
      ProjectionId id, SourceProvider<Offset, E> source, String url) {
    return RaftProjection.withInitialOffset(source, () -> formerOffset(id, url));
  }

  static CompletionStage<Optional<Offset>> formerOffset(ProjectionId id, String url) {
    var sql =
        "SELECT current_offset FROM pekko_projection_offset_store"
            + " WHERE projection_name = ? AND projection_key = ?";
    try (var connection = DriverManager.getConnection(url);
        var query = connection.prepareStatement(sql)) {
      query.setString(1, id.name());
      query.setString(2, id.key());
      var row = query.executeQuery();
      return CompletableFuture.completedFuture(
          row.next() ? Optional.of(Offset.sequence(row.getLong(1))) : Optional.empty());
    } catch (SQLException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
