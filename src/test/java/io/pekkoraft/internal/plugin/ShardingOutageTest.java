package io.pekkoraft.internal.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.entity.region.EntityGroups;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Pekko Cluster Sharding on the replicated journal. It measures real time, so it runs on request.
 */
@EnabledIfSystemProperty(named = "persistence.outage", matches = "true")
@FullTier
class ShardingOutageTest {
  private static final EntityTypeKey<Notebook.Write> KEY =
      EntityTypeKey.create(Notebook.Write.class, "Note");

  private static String resolverSettingsOfTheGuide() throws IOException {
    return Stream.of(
            Files.readString(Path.of("docs", "guide", "persistence.md")).split("```(hocon)?"))
        .filter(block -> block.contains("downing-provider-class ="))
        .findFirst()
        .orElseThrow();
  }

  /** The state of each entity after the write, or "timeout". */
  private static List<String> writeToAll(ActorSystem<?> node, Duration timeout, String... texts) {
    var replies =
        IntStream.range(0, 30)
            .mapToObj(
                id ->
                    ClusterSharding.get(node)
                        .entityRefFor(KEY, "e" + id)
                        .<String>ask(
                            replyTo -> new Notebook.Write(List.of(texts), replyTo), timeout)
                        .exceptionally(failure -> "timeout")
                        .toCompletableFuture())
            .toList();
    return replies.stream().map(CompletableFuture::join).toList();
  }

  @Test
  @DisplayName(
      "with the guide's resolver settings, the entities of a crashed node return with their events"
          + " in 20 s")
  void outage(@TempDir Path directory) throws Exception {
    var settings = resolverSettingsOfTheGuide();
    try (var systems = new PersistenceSystems(directory)) {
      var nodes =
          Stream.of("n1", "n2", "n3")
              .map(name -> systems.startNode(name, "store", settings))
              .toList();
      for (var node : nodes) {
        ClusterSharding.get(node)
            .init(Entity.of(KEY, context -> new Notebook("Note|" + context.getEntityId())));
      }
      await(EntityGroups.get(nodes.get(2)).ready());
      assertThat(writeToAll(nodes.get(2), Notebook.TIMEOUT, "a")).containsOnly("a");

      var crashedAt = System.nanoTime();
      PersistenceSystems.stop(nodes.get(0)); // The oldest node also runs the shard coordinator.
      var states =
          awaitValue(
              () -> writeToAll(nodes.get(2), Duration.ofMillis(500)),
              all -> !all.contains("timeout"));
      var outage = Duration.ofNanos(System.nanoTime() - crashedAt);

      System.out.println("All entities answered " + outage.toMillis() + " ms after the crash.");
      assertThat(states).containsOnly("a");
      assertThat(outage)
          .as("the crashed node had entities")
          .isBetween(Duration.ofSeconds(5), Duration.ofSeconds(20));
    }
  }
}
