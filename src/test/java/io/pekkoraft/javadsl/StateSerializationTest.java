package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateSerializationTest {
  private static final PeerId PEER = PeerId.of("p1");
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private RaftGroup group;

  record Queue(Set<String> names, Optional<ActorRef<String>> subscriber)
      implements CborSerializable {}

  record Replace(List<String> names, Optional<ActorRef<String>> subscriber)
      implements Command<Done>, CborSerializable {}

  record SortDescending(List<String> names) implements Command<Done>, CborSerializable {}

  record Get() implements Query<Queue>, CborSerializable {}

  record GetNames() implements Query<List<String>>, CborSerializable {}

  private static final class QueueMachine extends StateMachine<Queue> {
    @Override
    public Queue emptyState() {
      return new Queue(Set.of(), Optional.empty());
    }

    @Override
    public CommandHandler<Queue> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Replace.class,
              (queue, next) ->
                  Effect()
                      .persist(new Queue(new LinkedHashSet<>(next.names()), next.subscriber()))
                      .thenReply(Done.done()))
          .onCommand(
              SortDescending.class,
              (queue, next) -> {
                var names = new TreeSet<String>(Comparator.reverseOrder());
                names.addAll(next.names());
                return Effect().persist(new Queue(names, Optional.empty())).thenReply(Done.done());
              })
          .build();
    }

    @Override
    public QueryHandler<Queue> queryHandler() {
      return newQueryHandlerBuilder()
          .onQuery(Get.class, (queue, get) -> queue)
          .onQuery(GetNames.class, (queue, get) -> List.copyOf(queue.names()))
          .build();
    }
  }

  @BeforeEach
  void start(@TempDir Path directory) {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.toString()))
                .withFallback(ConfigFactory.load("long-timeouts.conf")));
    group = RaftGroup.spawn(kit.system(), "queue", Set.of(PEER), QueueMachine::new);
  }

  @Test
  @DisplayName(
      "a snapshot that reads back as a different state is refused, so a restart changes nothing")
  void lossySnapshotIsRefused() throws Exception {
    var names = List.of("zoe", "max", "bob", "ann");
    await(group.propose(new SortDescending(names)));

    assertThatThrownBy(() -> await(group.admin().takeSnapshot(PEER, TIMEOUT)))
        .hasMessageContaining("different value")
        .hasMessageContaining("Queue.names loses its comparator");

    await(group.admin().restartPeer(PEER));
    assertThat(await(group.read(new GetNames()))).containsExactlyElementsOf(names);
  }

  @Test
  @DisplayName("a peer that restarts from a snapshot has the sets of its state in the same order")
  void orderIsKept() throws Exception {
    var names = List.of("zoe", "max", "ann", "bob");
    await(group.propose(new Replace(names, Optional.empty())));
    await(group.admin().takeSnapshot(PEER, TIMEOUT));

    await(group.admin().restartPeer(PEER));
    assertThat(await(group.read(new Get())).names()).containsExactlyElementsOf(names);
  }

  @Test
  @DisplayName("commands and snapshots may contain an ActorRef")
  void actorRefs() throws Exception {
    var subscriber = Optional.of(kit.<String>createTestProbe().getRef());
    await(group.propose(new Replace(List.of(), subscriber)));
    await(group.propose(new Replace(List.of("ann"), subscriber)));
    await(group.admin().takeSnapshot(PEER, TIMEOUT));

    await(group.admin().restartPeer(PEER));
    assertThat(await(group.read(new Get())).subscriber()).isEqualTo(subscriber);
  }
}
