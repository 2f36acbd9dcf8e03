package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.transport.node.NodeTraffic;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.JSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** A JVM that has just started needs a long time to deserialize the first command of a class. */
@FourEventLoops
class SlowDeserializerTest {
  private static final Map<Object, Runnable> BEFORE_READ = new ConcurrentHashMap<>();

  /** The long timeouts prevent a change of leader. */
  private static final String SETTINGS =
      """
      pekko.actor.serializers.slow = "%s"
      pekko.actor.serialization-bindings { "%s" = slow }
      pekko-raft {
        election-timeout { min = 1s, max = 2s }
        leadership.disk-timeout = 10s
        node.unreachable-after = 3s
        client.timeout = 20s
      }
      """
          .formatted(SlowSerializer.class.getName(), Increment.class.getName());

  @AutoClose
  private final ConnectedNodes nodes =
      new ConnectedNodes(new NodeTraffic().setup(), SETTINGS, "p1", "p2");

  record Increment() implements Command<Long> {}

  record Get() implements Query<Long>, CborSerializable {}

  public static final class SlowSerializer extends JSerializer {
    private final ExtendedActorSystem system;

    public SlowSerializer(ExtendedActorSystem system) {
      this.system = system;
    }

    @Override
    public int identifier() {
      return 74_203;
    }

    @Override
    public boolean includeManifest() {
      return false;
    }

    @Override
    public byte[] toBinary(Object value) {
      return new byte[0];
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
      BEFORE_READ.getOrDefault(system, () -> {}).run();
      return new Increment();
    }
  }

  static final class Counter extends StateMachine<Long> {
    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(Increment.class, (sum, _) -> Effect().persist(sum + 1).thenReply(sum + 1))
          .build();
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return newQueryHandlerBuilder().onQuery(Get.class, (sum, _) -> sum).build();
    }
  }

  private RaftGroup spawn(String id) {
    var system = nodes.system(id);
    return RaftGroup.spawn(
        system,
        "counter",
        PeerId.of(id),
        nodes.addresses(),
        Counter::new,
        RaftSettings.create(system));
  }

  @Test
  @DisplayName("a follower answers heartbeats while it checks that it can read a command")
  void followerStaysResponsive() throws Exception {
    var groups = Map.of("p1", spawn("p1"), "p2", spawn("p2"));
    await(groups.get("p1").read(new Get()));
    var leader =
        await(groups.get("p1").admin().status()).values().stream()
            .flatMap(status -> status.leader().stream())
            .findFirst()
            .orElseThrow()
            .value();
    var group = groups.get(leader);
    var isReading = new CompletableFuture<Boolean>();
    var mayFinish = new CompletableFuture<Boolean>();
    BEFORE_READ.put(
        Adapter.toClassic(nodes.system(leader.equals("p1") ? "p2" : "p1")),
        () -> {
          isReading.complete(true);
          mayFinish.join();
        });
    try {
      var sum = group.propose(new Increment());
      await(isReading);

      // The leader answers this read only after the follower has answered a heartbeat.
      assertThat(await(group.read(new Get()))).isZero();

      mayFinish.complete(true);
      assertThat(await(sum)).isEqualTo(1);
    } finally {
      mayFinish.complete(true);
      BEFORE_READ.clear();
    }
  }
}
