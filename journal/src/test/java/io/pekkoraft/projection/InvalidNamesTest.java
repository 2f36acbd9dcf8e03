package io.pekkoraft.projection;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ShardedProjection;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that the projection factories and {@code ShardedProjection.init} reject an invalid
 * projection name immediately, and that {@code init} rejects a name that is already running.
 */
@FullTier
class InvalidNamesTest {
  private static final ActorTestKit KIT = ActorTestKit.create();

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  private static Projection<?> projection(ProjectionId id) {
    return RaftProjection.atLeastOnce(id, new Numbers(1), () -> null);
  }

  private static void init(String name) {
    ShardedProjection.init(KIT.system(), name, 4, (id, minSlice, maxSlice) -> projection(id));
  }

  @Test
  @DisplayName("a factory refuses a name that Pekko can't give to an actor")
  void factory() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> projection(ProjectionId.of("order book", "1")))
        .withMessageContaining("only ASCII letters");
  }

  @Test
  @DisplayName("init refuses an invalid name once, before a daemon can fail with it repeatedly")
  void sharded() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> init("order book"))
        .withMessageContaining("only ASCII letters");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> init("a".repeat(256)))
        .withMessageContaining("255 characters");
  }

  @Test
  @DisplayName("init rejects a name that it already runs, with any number of instances")
  void secondInit() {
    var config =
        """
        pekko.actor.provider = cluster
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
        pekko.cluster.jmx.enabled = off
        """;
    var node = ActorTestKit.create(ConfigFactory.parseString(config));
    try {
      ShardedProjection.Factory factory = (id, minSlice, maxSlice) -> projection(id);
      ShardedProjection.init(node.system(), "book", 4, factory);

      for (var instances : List.of(4, 2)) {
        assertThatIllegalStateException()
            .isThrownBy(() -> ShardedProjection.init(node.system(), "book", instances, factory))
            .withMessageContaining("RaftProjection.eventsBySlices");
      }
      ShardedProjection.init(node.system(), "other", 4, factory);
    } finally {
      node.shutdownTestKit();
    }
  }
}
