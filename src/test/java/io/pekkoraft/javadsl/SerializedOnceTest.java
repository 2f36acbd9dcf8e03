package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.SerializerWithStringManifest;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("ArrayRecordComponent") // The tests need mutable commands and queries.
class SerializedOnceTest {
  private static final List<String> CALLS = new CopyOnWriteArrayList<>();

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  """
                  pekko.actor.serializers.traced = "%s"
                  pekko.actor.serialization-bindings { "%s" = traced }
                  """
                      .formatted(TracingSerializer.class.getName(), Traced.class.getName()))
              .withFallback(ConfigFactory.load("in-memory.conf")));

  record Traced() implements Command<Long> {}

  record Add(byte[] amount) implements Command<Long>, CborSerializable {}

  record Echo(String text, byte[] bytes) implements Query<Echo>, CborSerializable {}

  record Key(String text) implements Query<Key>, CborSerializable {}

  record Batch(List<String> required) implements Command<Long>, CborSerializable {
    Batch {
      if (required.isEmpty()) {
        throw new IllegalArgumentException("required must not be empty");
      }
    }
  }

  public static final class TracingSerializer extends SerializerWithStringManifest {
    @Override
    public int identifier() {
      return 74_202;
    }

    @Override
    public String manifest(Object value) {
      return "";
    }

    @Override
    public byte[] toBinary(Object value) {
      CALLS.add("written by " + Thread.currentThread().threadId());
      return new byte[0];
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) {
      CALLS.add("read by " + Thread.currentThread().threadId());
      return new Traced();
    }
  }

  static final class Machine extends StateMachine<Long> {
    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(Traced.class, (sum, _) -> Effect().reply(sum))
          .onCommand(Batch.class, (sum, _) -> Effect().reply(sum))
          .onCommand(
              Add.class,
              (sum, add) ->
                  Effect().persist(sum + add.amount()[0]).thenReply(sum + add.amount()[0]))
          .build();
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return newQueryHandlerBuilder()
          .onQuery(Echo.class, (_, echo) -> echo)
          .onQuery(Key.class, (_, key) -> key)
          .build();
    }
  }

  private RaftGroup spawn(String name) {
    return RaftGroup.spawn(kit.system(), name, PeerId.setOf("p1"), Machine::new);
  }

  @Test
  @DisplayName("a command is written once and read once, both on the caller's thread")
  void onCallersThread() throws Exception {
    var group = spawn("traced");
    var caller = Thread.currentThread().threadId();

    // The first command waits for the election, and the second is sent directly.
    for (var i = 0; i < 2; i++) {
      CALLS.clear();
      await(group.propose(new Traced()));
      assertThat(CALLS).containsExactly("written by " + caller, "read by " + caller);
    }
  }

  @Test
  @DisplayName("one caller's commands are applied in order, as they were at the time of each call")
  void reusedArray() throws Exception {
    var group = spawn("reused");
    var amount = new byte[1];
    await(group.propose(new Add(amount)));

    var sums =
        IntStream.range(0, 200)
            .mapToObj(_ -> {
              amount[0] = 1;
              var sum = group.propose(new Add(amount));
              amount[0] = 100;
              return sum;
            })
            .toList();

    for (var i = 0; i < sums.size(); i++) {
      assertThat(await(sums.get(i))).isEqualTo(i + 1);
    }
  }

  @Test
  @DisplayName("an unreadable value of a lossless class is refused, even after readable values")
  void unreadableValue() throws Exception {
    var group = spawn("unreadable");
    var required = new ArrayList<>(List.of("a"));
    var batch = new Batch(required);
    await(group.propose(batch));
    await(group.propose(batch));

    required.clear();

    assertThatThrownBy(() -> group.propose(batch).toCompletableFuture().join())
        .hasCauseInstanceOf(CommandRefused.class);
    assertThat(await(group.propose(new Add(new byte[] {1})))).isEqualTo(1);
  }

  @Test
  @DisplayName("a query and its result are copied, unless they are small and immutable")
  void copiesOfQueries() throws Exception {
    var group = spawn("copies");
    var small = new Key("a");
    var large = new Key("a".repeat(2000));
    var mutable = new Echo("a", new byte[1]);
    await(group.read(small));
    await(group.read(mutable));

    assertThat(await(group.read(small))).isSameAs(small);
    assertThat(await(group.read(large))).isEqualTo(large).isNotSameAs(large);
    assertThat(await(group.read(mutable)).bytes()).isNotSameAs(mutable.bytes());
    assertThatThrownBy(() -> group.read(new Key("\uD800")).toCompletableFuture().join())
        .hasCauseInstanceOf(CommandRefused.class);
  }
}
