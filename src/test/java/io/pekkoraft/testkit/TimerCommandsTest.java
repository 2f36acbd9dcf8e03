package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Slow;
import io.pekkoraft.StateMachine;
import io.pekkoraft.WithoutLogging;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(WithoutLogging.class)
class TimerCommandsTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit testKit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  record Start(boolean atInstant) implements Command<Integer>, CborSerializable {}

  record Expire(Map<String, Set<String>> ids) implements Command<Integer>, CborSerializable {}

  private static final Expire UNORDERED_SET = new Expire(Map.of("k", Set.of("a", "b", "c")));
  private static final Expire UNORDERED_MAP = new Expire(Map.of("k", Set.of(), "l", Set.of()));

  /** Starts a timer with a fixed command. */
  private static final class Machine extends StateMachine<Integer> {
    private final Expire expire;

    Machine(Expire expire) {
      this.expire = expire;
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Integer> commandHandler() {
      return (context, state, command) ->
          command.equals(new Start(true))
              ? Effect().none().thenStartTimerAt("t", Instant.MAX, expire).thenReply(0)
              : Effect().none().thenStartTimer("t", Duration.ofDays(1), expire).thenReply(0);
    }
  }

  private StateMachineTestKit<Integer> kitFor(Expire expire) {
    return StateMachineTestKit.create(testKit.system(), new Machine(expire));
  }

  @Test
  @DisplayName("the test kit rejects a timer's command with a collection of unspecified order")
  void rejectedByTestKit() {
    for (var start : List.of(new Start(false), new Start(true))) {
      assertThatThrownBy(() -> kitFor(UNORDERED_SET).run(start))
          .hasMessageContainingAll("unspecified order at Expire.ids[].", "TreeSet");
      assertThatThrownBy(() -> kitFor(UNORDERED_MAP).run(start))
          .hasMessageContaining("unspecified order at Expire.ids.");
    }
  }

  @Test
  @DisplayName("a timer's command may have ordered collections, and any with one element")
  void accepted() {
    var ids = Map.of("k", Set.of("a"), "l", new TreeSet<>(List.of("a", "b")));
    var kit = kitFor(new Expire(new TreeMap<>(ids)));

    kit.run(new Start(false));

    assertThat(kit.timers()).containsOnlyKeys("t");
  }

  @Test
  @Slow
  @DisplayName("the simulator rejects a timer's command with a collection of unspecified order")
  void rejectedBySimulator() {
    assertThatThrownBy(
            () ->
                Simulation.of(() -> new Machine(UNORDERED_SET))
                    .run(cluster -> cluster.replicate(new Start(false), 3)))
        .hasMessageContaining("unspecified order at Expire.ids[].");
  }
}
