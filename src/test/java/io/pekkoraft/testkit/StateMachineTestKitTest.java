package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.StateMachine;
import io.pekkoraft.testkit.Alarms.Cancel;
import io.pekkoraft.testkit.Alarms.Receipt;
import io.pekkoraft.testkit.Alarms.Start;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StateMachineTestKitTest {
  private final ActorTestKit testKit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  record Unbound() implements Command<Done> {}

  @AfterAll
  void shutdown() {
    testKit.shutdownTestKit();
  }

  private StateMachineTestKit<Alarms.State> alarms() {
    return StateMachineTestKit.create(testKit.system(), new Alarms(2));
  }

  @Test
  @DisplayName("timers fire at their deadlines, also those that timers start")
  void chainedTimers() {
    var kit = alarms();
    kit.run(new Start("a", 100, 3, 0));
    kit.run(new Start("b", 150, 1, 0));

    assertThat(kit.advance(Duration.ofMillis(299)))
        .extracting(effect -> ((Receipt) effect.result()).timestampMillis())
        .containsExactly(100L, 150L, 200L);
    assertThat(kit.timers()).containsExactly(Map.entry("a", Duration.ofMillis(1)));
    assertThat(kit.query(new Alarms.Get()).rings()).isEqualTo(3);
  }

  @Test
  @DisplayName("a jump of the wall clock changes the timestamp, and fires no timer")
  void wallClock() {
    var kit = alarms();
    kit.run(Alarms.once("a", Duration.ofSeconds(1)));
    kit.setWallClock(Instant.ofEpochSecond(5000));

    assertThat(kit.advance(Duration.ofMillis(7))).isEmpty();
    assertThat(kit.run(new Cancel("b", 0)).result().timestampMillis()).isEqualTo(5_000_007);
  }

  @Test
  @DisplayName("the machine's own version is in effect, unless the test chooses an older one")
  void versions() {
    assertThat(alarms().run(new Cancel("a", 0)).result().version()).isEqualTo(2);

    var kit = StateMachineTestKit.create(testKit.system(), new Alarms(2), 1);
    assertThat(kit.run(new Cancel("a", 0)).result().version()).isEqualTo(1);
    kit.raiseVersion(2);
    kit.restart();
    assertThat(kit.run(new Cancel("a", 0)).result().version()).isEqualTo(2);
    assertThatThrownBy(() -> kit.raiseVersion(3)).hasMessageContaining("from 2 to 2");
  }

  @Test
  @DisplayName("the failure of a timer's command reaches the test")
  void failingTimer() {
    var kit = alarms();
    kit.run(new Start("a", 100, 0, 0));
    assertThatThrownBy(() -> kit.advance(Duration.ofSeconds(1))).isInstanceOf(CommandFailed.class);
    assertThat(kit.timers()).isEmpty();
  }

  record Untyped(Object content) implements Command<Object>, Query<Object>, CborSerializable {}

  /** Puts a {@code Long}, which is read as an {@code Integer}, where a request tells it to. */
  private static final class Careless extends StateMachine<Untyped> {
    private static final Untyped CHANGING = new Untyped(5L);
    private static final Untyped INTACT = new Untyped("intact");

    @Override
    public Untyped emptyState() {
      return INTACT;
    }

    @Override
    public CommandHandler<Untyped> commandHandler() {
      return (context, state, command) -> {
        var place = ((Untyped) command).content();
        Function<String, Untyped> valueFor = name -> name.equals(place) ? CHANGING : INTACT;
        return Effect()
            .persist(valueFor.apply("state"))
            .thenPublish(valueFor.apply("notification"))
            .thenStartTimer("t", Duration.ofSeconds(1), valueFor.apply("timer"))
            .thenReply(valueFor.apply("result"));
      };
    }

    @Override
    public QueryHandler<Untyped> queryHandler() {
      return (state, query) -> ((Untyped) query).content().equals("result") ? CHANGING : INTACT;
    }
  }

  @Test
  @DisplayName("the state and each value must be the same after serialization, without a restart")
  void roundTrips() {
    var change = "Untyped.content changes from Long to Integer";
    var kit = StateMachineTestKit.create(testKit.system(), new Careless());
    kit.run(new Untyped("nowhere"));
    for (var place : List.of(5L, "state", "notification", "timer", "result")) {
      assertThatThrownBy(() -> kit.run(new Untyped(place)), "in %s", place)
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining(change);
    }
    assertThatThrownBy(() -> kit.query(new Untyped(5L))).hasMessageContaining(change);
    assertThatThrownBy(() -> kit.query(new Untyped("result"))).hasMessageContaining(change);
  }

  @Test
  @DisplayName("a timer's command without a serializer is refused as by a peer")
  void unserializableTimer() {
    var kit =
        StateMachineTestKit.create(
            testKit.system(),
            new StateMachine<Long>() {
              @Override
              public Long emptyState() {
                return 0L;
              }

              @Override
              public CommandHandler<Long> commandHandler() {
                return (context, state, command) ->
                    Effect()
                        .persist(1L)
                        .thenStartTimer("t", Duration.ZERO, new Unbound())
                        .thenReply(Done.done());
              }
            });

    assertThatThrownBy(() -> kit.run(new Cancel("a", 0)))
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("would stop applying", "Unbound", "CborSerializable");
    assertThatThrownBy(() -> kit.run(new Unbound())).isInstanceOf(AssertionError.class);
    assertThat(kit.state()).isZero();
  }
}
