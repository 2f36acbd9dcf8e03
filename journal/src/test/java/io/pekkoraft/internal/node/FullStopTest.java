package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.pekkoraft.Effect;
import io.pekkoraft.Futures;
import io.pekkoraft.LongRun;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.cluster.downing.DowningExtension;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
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
import org.slf4j.LoggerFactory;

/**
 * Tests the procedure "Stop all nodes" in docs/journal/README.md, with sharded entities that
 * persist events while they stop.
 */
@LongRun
class FullStopTest {
  private static final EntityTypeKey<String> KEY = EntityTypeKey.create(String.class, "Guest");
  private static final int ENTITIES = 90;
  private static final String SETTINGS =
      """
      include "pekko-raft"
      pekko.cluster.min-nr-of-members = 3
      pekko.coordinated-shutdown.phases.before-service-unbind.timeout = 3m
      """;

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
      "all entities persist while they stop, if the shard regions stop before the first node; the"
          + " last node logs no error when its lease ends")
  void regionsFirst(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      var nodes =
          Stream.of("n1", "n2", "n3")
              .map(name -> systems.startNode(name, "store", SETTINGS))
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

      lastNodeOutlivesQuorum(nodes);
    }
  }

  /** The shutdown of the first node is held until the others have ended, and so has its lease. */
  private static void lastNodeOutlivesQuorum(List<ActorSystem<Void>> nodes) throws Exception {
    var last = nodes.get(0);
    var mayStop = new CompletableFuture<Done>();
    var shutdown = CoordinatedShutdown.get(last);
    shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "stop-late", () -> mayStop);
    var logged = new CompletableFuture<Level>();
    var appender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getFormattedMessage().startsWith("Node " + last.address())) {
              logged.complete(event.getLevel());
            }
          }
        };
    var logger = (Logger) LoggerFactory.getLogger(DowningExtension.class);
    var level = logger.getLevel();
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.INFO);
    try {
      shutdown.runAll(CoordinatedShutdown.unknownReason());
      nodes.stream().skip(1).forEach(ActorSystem::terminate);

      assertThat(await(logged)).isEqualTo(Level.INFO);
    } finally {
      mayStop.complete(Done.done());
      logger.setLevel(level);
      logger.detachAppender(appender);
    }
  }
}
