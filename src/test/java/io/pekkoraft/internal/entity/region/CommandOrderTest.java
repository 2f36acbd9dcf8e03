package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Effect;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import io.pekkoraft.sharding.javadsl.EntityRef;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
@FourEventLoops
class CommandOrderTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Sequence");
  private static final List<String> NODE_IDS = List.of("n1", "n2", "n3");
  private static final String SETTINGS =
      "pekko-raft { event-store.groups = 1, sharding.max-waiting = 100000 }";
  private static final int TRANSFERS = Integer.getInteger("order.transfers", 6);
  private static final int MIN_COMMANDS_PER_TRANSFER = 50;
  private static final int MAX_IN_FLIGHT = 100;

  @TempDir private Path directory;

  interface Command extends CborSerializable {}

  record Add(int number, ActorRef<Done> replyTo) implements Command {}

  record Get(ActorRef<Sequence> replyTo) implements Command {}

  record Added(int number) implements CborSerializable {}

  /**
   * The state of the entity.
   *
   * @param outOfOrder the number of commands that arrived after one with a higher number
   */
  record Sequence(int highest, int count, int outOfOrder) implements CborSerializable {
    Sequence with(int number) {
      return new Sequence(
          Math.max(highest, number), count + 1, outOfOrder + (number < highest ? 1 : 0));
    }
  }

  private static final class SequenceEntity extends RaftEntity<Command, Added, Sequence> {
    @Override
    public Sequence emptyState() {
      return new Sequence(0, 0, 0);
    }

    @Override
    public CommandHandlerWithReply<Command, Added, Sequence> commandHandler() {
      return newCommandHandlerWithReplyBuilder()
          .forAnyState()
          .onCommand(
              Add.class,
              (sequence, add) ->
                  Effect()
                      .persist(new Added(add.number()))
                      .thenReply(add.replyTo(), after -> Done.done()))
          .onCommand(Get.class, (sequence, get) -> Effect().reply(get.replyTo(), sequence))
          .build();
    }

    @Override
    public EventHandler<Sequence, Added> eventHandler() {
      return newEventHandlerBuilder()
          .forAnyState()
          .onEvent(Added.class, (sequence, added) -> sequence.with(added.number()))
          .build();
    }
  }

  private static CompletionStage<Done> init(ClusterNodes nodes, String id) {
    var system = nodes.system(id);
    return RaftSharding.get(system).init(Entity.of(KEY, context -> new SequenceEntity()));
  }

  /** Sends numbered commands, of which at most {@link #MAX_IN_FLIGHT} are in flight. */
  private static final class Sender {
    private final EntityRef<Command> entity;
    private final List<CompletableFuture<Done>> replies = new ArrayList<>();

    Sender(ClusterNodes nodes, String node) {
      this.entity = RaftSharding.get(nodes.system(node)).entityRefFor(KEY, "of " + node);
    }

    void send() throws Exception {
      if (replies.size() >= MAX_IN_FLIGHT) {
        await(replies.get(replies.size() - MAX_IN_FLIGHT));
      }
      var number = replies.size() + 1;
      replies.add(
          entity.<Done>ask(replyTo -> new Add(number, replyTo), TIMEOUT).toCompletableFuture());
    }

    void requireAllHandledInOrder() throws Exception {
      for (var reply : replies) {
        assertThat(await(reply)).isEqualTo(Done.done());
      }
      var sent = replies.size();
      assertThat(await(entity.ask(Get::new, TIMEOUT))).isEqualTo(new Sequence(sent, sent, 0));
    }
  }

  @Test
  @DisplayName("commands of one sender to an entity keep their order during leadership transfers")
  void commandsKeepTheirOrder() throws Exception {
    try (var nodes = new ClusterNodes(directory, SETTINGS)) {
      nodes.startThree();
      for (var ready : NODE_IDS.stream().map(id -> init(nodes, id)).toList()) {
        await(ready);
      }
      var senders = NODE_IDS.stream().map(id -> new Sender(nodes, id)).toList();
      var group = RaftStore.get(nodes.system("n1")).groups().get(0);

      var abandoned = 0;
      for (var transfers = 0; transfers < TRANSFERS; ) {
        var transferred = group.admin().transferLeadership().toCompletableFuture();
        for (var sent = 0; sent < MIN_COMMANDS_PER_TRANSFER || !transferred.isDone(); sent++) {
          for (var sender : senders) {
            sender.send();
          }
        }
        // On a busy machine, the leader may abandon a transfer after an election timeout.
        if (await(transferred.handle((leader, failure) -> failure == null))) {
          transfers++;
        } else {
          assertThat(++abandoned).as("abandoned transfers").isLessThan(20);
        }
      }

      for (var sender : senders) {
        sender.requireAllHandledInOrder();
      }
    }
  }
}
