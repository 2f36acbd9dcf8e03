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
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.raft.persistence.SampledMutationCheck;
import io.pekkoraft.internal.core.raft.rules.apply.MutationCheck;
import io.pekkoraft.testkit.Simulation;
import io.pekkoraft.testkit.StateMachineTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StateMutationTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  record Item(List<String> labels) {}

  record Cart(List<Item> items) {}

  record Shop(Map<String, Cart> carts) implements CborSerializable {}

  record Add(boolean mutates, boolean fails) implements Command<Integer>, CborSerializable {}

  record Take() implements Query<Boolean>, CborSerializable {}

  static final class Shops extends StateMachine<Shop> {
    @Override
    public Shop emptyState() {
      return new Shop(Map.of("ann", new Cart(new ArrayList<>(List.of(new Item(List.of()))))));
    }

    @Override
    public CommandHandler<Shop> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Add.class,
              (shop, add) -> {
                var before = shop.carts().get("ann").items();
                var items = add.mutates() ? before : new ArrayList<>(before);
                items.add(new Item(List.of("new")));
                if (add.fails()) {
                  throw new IllegalArgumentException("sold out");
                }
                return Effect()
                    .persist(new Shop(Map.of("ann", new Cart(items))))
                    .thenReply(items.size());
              })
          .build();
    }

    @Override
    public QueryHandler<Shop> queryHandler() {
      return (shop, _) -> shop.carts().get("ann").items().removeFirst() != null;
    }
  }

  @Test
  @DisplayName("the caller and the status name the field that a failed handler has changed")
  void inAGroup() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "shop", PeerId.setOf("p1"), Shops::new);
    assertThatThrownBy(() -> await(group.propose(new Add(false, true))))
        .hasMessageContaining("sold out")
        .hasMessageNotContaining("in place");

    assertThatThrownBy(() -> await(group.propose(new Add(true, true))))
        .hasCauseInstanceOf(CommandFailed.class)
        .hasMessageContainingAll("Cart.items was changed in place", "sold out");
    assertThat(await(group.admin().explain()).get(PeerId.of("p1")).problems())
        .filteredOn(problem -> problem.kind() == Problem.Kind.STATE_MUTATED)
        .singleElement()
        .asString()
        .contains("Add has changed Cart.items in place");
  }

  @Test
  @DisplayName("the simulator names the field that a failed handler has changed")
  void inTheSimulator() {
    assertThatThrownBy(() ->
            Simulation.of(Shops::new)
                .seed(1)
                .run(cluster -> {
                  cluster.propose(cluster.awaitLeader(), new Add(true, true));
                  cluster.runFor(Duration.ofSeconds(1));
                }))
        .hasMessageContaining("Add has changed Cart.items in place");
  }

  @Test
  @DisplayName("the test kit also detects a change by a successful command and by a query")
  void inTheTestKit() {
    var shop = StateMachineTestKit.create(kit.system(), new Shops());
    assertThat(shop.run(new Add(false, false)).result()).isEqualTo(2);
    assertThatThrownBy(() -> shop.run(new Add(true, false)))
        .hasMessageContaining("Add has changed Cart.items in place");
    assertThatThrownBy(
            () -> StateMachineTestKit.create(kit.system(), new Shops()).query(new Take()))
        .hasMessageContaining("Take has changed Cart.items in place");
  }

  record Prices(PMap<String, Long> byName, Phase phase) implements CborSerializable {}

  enum Phase {
    OPEN
  }

  /** Counts how often the state is read. */
  static final class Counted implements CborSerializable {
    transient int reads;
    private List<String> names = List.of("a");

    public List<String> getNames() {
      reads++;
      return names;
    }
  }

  private MutationCheck check(LongSupplier nanoTime) {
    var format = SnapshotFormat.serialized(SerializationExtension.get(kit.system()));
    return SampledMutationCheck.of(new Shops(), format, nanoTime, _ -> {});
  }

  @Test
  @DisplayName("a state whose types are immutable is examined only once")
  void immutableState() {
    var clockReads = new AtomicInteger();
    var check = check(clockReads::incrementAndGet);
    var state = new Prices(HashTreePMap.singleton("a", 1L), Phase.OPEN);
    check.call(state, "request", () -> 0);
    clockReads.set(0);

    check.call(state, "request", () -> 0);
    assertThat(clockReads).hasValue(0);
  }

  @Test
  @DisplayName("under load, calls are skipped until time has passed")
  void budget() {
    var nanos = new AtomicLong();
    var check = check(nanos::get);
    var state = new Counted();
    IntStream.range(0, 10_000).forEach(_ -> check.call(state, "request", () -> 0));
    state.reads = 0;

    check.call(state, "request", () -> 0);
    assertThat(state.reads).isZero();
    nanos.addAndGet(Duration.ofMillis(1).toNanos());
    check.call(state, "request", () -> 0);
    assertThat(state.reads).isEqualTo(2);
  }
}
