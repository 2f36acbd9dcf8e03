package io.pekkoraft.guide;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.projection.javadsl.RaftProjection;
import java.util.Optional;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.javadsl.SourceProvider;

/** The example of migration.md, which CassandraMigrationTest runs. */
public final class PrintedOffsets {
  private PrintedOffsets() {}

  public static <E> SourceProvider<Offset, E> after(
      long printed, SourceProvider<Offset, E> source) {
    var offset = Optional.of(Offset.sequence(printed));
    return RaftProjection.withInitialOffset(source, () -> completedStage(offset));
  }
}
