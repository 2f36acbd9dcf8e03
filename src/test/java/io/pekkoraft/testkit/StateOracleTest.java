package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Peers with different states fail the run, and the message explains the reason. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class StateOracleTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  /** Applies {@code next} to the state; its replies never differ. */
  private record Machine<S>(S empty, Function<S, S> next) {
    StateMachine<S> make() {
      return new StateMachine<>() {
        @Override
        public S emptyState() {
          return empty;
        }

        @Override
        public CommandHandler<S> commandHandler() {
          return (context, state, command) -> Effect().persist(next.apply(state)).thenReply(0);
        }
      };
    }
  }

  private static <S> ThrowingCallable runWithChaos(S empty, Function<S, S> next) {
    var machine = new Machine<>(empty, next);
    return () ->
        Simulation.of(machine::make)
            .run(
                cluster ->
                    Chaos.run(cluster, SECOND.multipliedBy(10), n -> new Mark("command " + n)));
  }

  private static <S> ThrowingCallable threeCommands(S empty, Function<S, S> next) {
    var machine = new Machine<>(empty, next);
    return () ->
        Simulation.of(machine::make)
            .run(
                cluster -> {
                  for (var command : new String[] {"one", "two", "three"}) {
                    cluster.replicate(new Mark(command), 3);
                  }
                });
  }

  @Test
  @DisplayName(
      "a handler that draws random numbers is reported, with both states and the first command")
  void random() {
    assertThatThrownBy(threeCommands(0L, sum -> sum + (long) (Math.random() * 1e9)))
        .hasMessageContaining("applied the same command and hold")
        .hasMessageContaining("the handler is not deterministic")
        .hasMessageContaining("They differ since one at index");
    assertThatThrownBy(runWithChaos(0L, sum -> sum + (long) (Math.random() * 1e9)))
        .hasMessageContaining("the handler is not deterministic");
  }

  @Test
  @DisplayName("a handler that reads the clock is reported")
  void clock() {
    assertThatThrownBy(runWithChaos(0L, sum -> sum + System.nanoTime()))
        .hasMessageContaining("the handler is not deterministic");
  }

  /**
   * {@code toString} depends on the iteration order of the collections; {@code equals} does not.
   */
  private record Names(Set<String> names, Map<String, Integer> sizes) implements CborSerializable {}

  private static int turns;

  @Test
  @DisplayName(
      "sets and maps with another iteration order are equal, even in a class without equals")
  void order() throws Throwable {
    BinaryOperator<String> swap = (a, b) -> turns++ % 2 == 0 ? a : b;
    threeCommands(
            new Unequal(new Names(Set.of(), Map.of())),
            state -> {
              var first = swap.apply("a", "b");
              var names = new LinkedHashSet<String>();
              names.add(first);
              names.add("a");
              names.add("b");
              var sizes = new HashMap<String, Integer>();
              names.forEach(name -> sizes.put(name, name.length()));
              return new Unequal(new Names(names, sizes));
            })
        .call();
  }

  /** Has no equals. */
  private static final class Unequal implements CborSerializable {
    public final Names names;

    @JsonCreator
    Unequal(@JsonProperty("names") Names names) {
      this.names = names;
    }
  }

  /** No serializer accepts it. */
  private record Opaque(int number) {}

  @Test
  @DisplayName("a state that can't be written to a snapshot is reported when the group starts")
  void notSerializable() {
    assertThatThrownBy(runWithChaos(new Opaque(0), state -> new Opaque(state.number() + 1)))
        .hasMessageContaining("A snapshot of the state can't be written")
        .hasMessageContaining("a record that implements CborSerializable");
  }

  /** Is read as another value than was written. */
  private record Growing(int number) implements CborSerializable {
    @JsonCreator
    static Growing read(@JsonProperty("number") int number) {
      return new Growing(number + 1);
    }
  }

  @Test
  @DisplayName("a state that differs after it was read from its snapshot is reported")
  void notReadAsWritten() {
    assertThatThrownBy(
            () ->
                Simulation.of(
                        new Machine<>(new Growing(0), state -> new Growing(state.number() + 1))
                            ::make)
                    .settings("snapshots { min-entries = 2, max-entries = 2, keep-entries = 0 }")
                    .run(
                        cluster -> {
                          for (var i = 0; i < 10; i++) {
                            cluster.replicate(new Mark("command " + i), 3);
                          }
                          cluster.restart(cluster.awaitLeader());
                          cluster.runFor(SECOND);
                        }))
        .hasMessageContaining("a state must come back from its snapshot as it was written");
  }
}
