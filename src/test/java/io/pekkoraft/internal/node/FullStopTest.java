package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Effect;
import io.pekkoraft.Futures;
import io.pekkoraft.LongRun;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Stop all nodes" in docs/guide/persistence.md. */
@LongRun
class FullStopTest {
  private static final EntityTypeKey<String> KEY = EntityTypeKey.create(String.class, "Guest");
  private static final int ENTITIES = 90;

  private final Set<String> stored = ConcurrentHashMap.newKeySet();

  private final class Guest extends EventSourcedBehavior<String, String, String> {
    Guest(String id) {
      super(PersistenceId.of(KEY.name(), id));
    }

    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String, String, String> commandHandler() {
      return (state, word) -> {
        var effect = Effect().persist(word).thenRun(() -> stored.add(persistenceId().id() + word));
        return word.equals("bye") ? effect.thenStop() : effect;
      };
    }

    @Override
    public EventHandler<String, String> eventHandler() {
      return String::concat;
    }
  }

  @Test
  @DisplayName(
      "all entities persist while they stop, if the shard regions stop before the first node")
  void regionsFirst(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      var nodes =
          Stream.of("n1", "n2", "n3")
              .map(name -> systems.startNode(name, "store", "pekko.cluster.min-nr-of-members = 3"))
              .toList();
      var entity =
          Entity.of(KEY, context -> new Guest(context.getEntityId())).withStopMessage("bye");
      var regions = nodes.stream().map(node -> ClusterSharding.get(node).init(entity)).toList();
      for (var i = 0; i < ENTITIES; i++) {
        ClusterSharding.get(nodes.get(0)).entityRefFor(KEY, "" + i).tell("hello");
      }
      Futures.awaitUntil(() -> stored.size() == ENTITIES);

      for (var region : regions) {
        await(
            Patterns.gracefulStop(
                Adapter.toClassic(region),
                Notebook.TIMEOUT,
                ShardRegion.gracefulShutdownInstance()));
      }

      assertThat(stored).hasSize(2 * ENTITIES);
    }
  }
}
