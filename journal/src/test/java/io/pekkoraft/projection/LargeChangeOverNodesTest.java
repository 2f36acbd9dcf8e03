package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.nio.file.Path;
import java.util.Random;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a projection can commit a change of nearly the maximum size to its view, and that
 * another node can read all of the changed rows. The data is stored on three nodes that are
 * connected by TCP.
 */
@FullTier
class LargeChangeOverNodesTest {
  private static final View<byte[]> VIEW = View.of("images", byte[].class);
  private static final int ROWS = 500;

  /** 64 KiB that can't be compressed. */
  private static byte[] imageOf(int row) {
    var image = new byte[64 << 10];
    new Random(row).nextBytes(image);
    return image;
  }

  @Test
  @DisplayName("a node without a replica commits 31 MiB at once, and another node reads it all")
  void largestChange(@TempDir Path directory) throws Exception {
    try (var nodes = new ClusterNodes(directory, "")) {
      nodes.startThree();
      // It has no replica, so its commit must cross the network whichever node leads.
      var writer = nodes.startWithoutDisk("n4");
      nodes.initAll();
      var reader = ViewReader.of(nodes.system("n2"), VIEW);
      var projection =
          RaftProjection.exactlyOnce(
              ProjectionId.of(VIEW.name(), "1"),
              new Numbers(1),
              VIEW,
              (rows, number) -> {
                for (var row = 0; row < ROWS; row++) {
                  rows.put("" + row, imageOf(row));
                }
              });

      writer.systemActorOf(ProjectionBehavior.create(projection), "images", Props.empty());

      var firstCount = awaitValue(() -> await(reader.count(VIEW.byKey())), count -> count > 0);
      assertThat(firstCount).isEqualTo(ROWS);
      var rows = await(reader.stream(VIEW.byKey()).runWith(Sink.seq(), nodes.system("n2")));
      assertThat(rows)
          .hasSize(ROWS)
          .allSatisfy(it -> assertThat(it.value()).isEqualTo(imageOf(Integer.parseInt(it.key()))));
    }
  }
}
