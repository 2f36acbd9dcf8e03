package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code EntityRegroupingStories} leaves out: the public API, real threads, and RocksDB. */
@FullTier
class EntityRegroupingOverNodesTest {
  private static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Tally");
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int ENTITIES = 8;
  private static final int TELLS_PER_ROUND = 3;

  @TempDir private Path directory;
  @AutoClose private ClusterNodes nodes;
  private CompletableFuture<?> lastRound = CompletableFuture.completedFuture(null);
  private int rounds;

  sealed interface Command extends CborSerializable {}

  /** Also the event. */
  record Numbered(String sender, int number) implements Command {}

  record Get(ActorRef<Tally> replyTo) implements Command {}

  /** How many commands of each sender have come in their order, and all others. */
  record Tally(Map<String, Integer> inOrder, List<Numbered> outOfOrder)
      implements CborSerializable {}

  private static final class TallyEntity extends RaftEntity<Command, Numbered, Tally> {
    @Override
    public Tally emptyState() {
      return new Tally(new HashMap<>(), new ArrayList<>());
    }

    @Override
    public CommandHandler<Command, Numbered, Tally> commandHandler() {
      return (tally, command) ->
          command instanceof Get get
              ? Effect()
                  .reply(
                      get.replyTo(),
                      new Tally(Map.copyOf(tally.inOrder()), List.copyOf(tally.outOfOrder())))
              : Effect().persist((Numbered) command);
    }

    @Override
    public EventHandler<Tally, Numbered> eventHandler() {
      return (tally, event) -> {
        if (event.number() == tally.inOrder().getOrDefault(event.sender(), 0)) {
          tally.inOrder().merge(event.sender(), 1, Integer::sum);
        } else {
          tally.outOfOrder().add(event);
        }
        return tally;
      };
    }
  }

  @Test
  @DisplayName("told commands take effect once and in order while one group becomes four, then two")
  void thereAndBack() throws Exception {
    nodes = new ClusterNodes(directory, "pekko-raft.event-store.min-groups = 1");
    nodes.startThree();
    var type = Entity.of(KEY, context -> new TallyEntity());
    for (var ready :
        NODES.stream().map(node -> RaftSharding.get(nodes.system(node)).init(type)).toList()) {
      await(ready);
    }
    var placement = Node.get(nodes.system("n1")).placement();

    for (var groups : List.of(4, 2)) {
      sendRound();
      await(placement.changeGrouping(it -> it.begun(groups)));
      awaitValue(
          () -> {
            sendRound();
            return placement.grouping();
          },
          it -> it.change().isEmpty());
      assertThat(placement.grouping().layout().count()).isEqualTo(groups);
    }
    await(lastRound);
  }

  /** Waits only for the round before it, so that commands are in flight at any time. */
  private void sendRound() throws Exception {
    var first = rounds++ * TELLS_PER_ROUND;
    var checks = new ArrayList<CompletableFuture<?>>();
    for (var node : NODES) {
      for (var id = 0; id < ENTITIES; id++) {
        var entity = RaftSharding.get(nodes.system(node)).entityRefFor(KEY, "e" + id * 7919);
        for (var number = first; number < first + TELLS_PER_ROUND; number++) {
          entity.tell(new Numbered(node, number));
        }
        checks.add(
            entity
                .ask(Get::new, TIMEOUT)
                .toCompletableFuture()
                .thenAccept(
                    tally -> {
                      assertThat(tally.outOfOrder()).isEmpty();
                      assertThat(tally.inOrder()).containsEntry(node, first + TELLS_PER_ROUND);
                    }));
      }
    }
    await(lastRound);
    lastRound = CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new));
  }
}
