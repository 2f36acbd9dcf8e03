package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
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

/**
 * Tests that a simulation fails if its peers hold different states, and that the failure message
 * explains the cause.
 */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class StateOracleTest {
  /**
   * Creates state machines that apply {@code next} to the state for each command. They always reply
   * 0, so only their states can differ.
   */
  private record MachineFactory<S>(S empty, Function<S, S> next) {
    StateMachine<S> create() {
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
    var machine = new MachineFactory<>(empty, next);
    return () ->
        Simulation.of(machine::create)
            .run(cluster ->
                Chaos.run(cluster, Duration.ofSeconds(10), n -> new Mark("command " + n)));
  }

  private static <S> ThrowingCallable runThreeCommands(S empty, Function<S, S> next) {
    var machine = new MachineFactory<>(empty, next);
    return () ->
        Simulation.of(machine::create)
            .run(cluster -> {
              for (var command : new String[] {"one", "two", "three"}) {
                cluster.replicate(new Mark(command), 3);
              }
            });
  }

  @Test
  @DisplayName(
      "a handler that draws random numbers is reported, with both states and the command after"
          + " which they first differ")
  void randomNumbers() {
    assertThatThrownBy(runThreeCommands(0L, sum -> sum + (long) (Math.random() * 1e9)))
        .hasMessageContaining("applied the same command and hold")
        .hasMessageContaining("the handler is not deterministic")
        .hasMessageContaining("The states first differ after one at index");
  }

  @Test
  @DisplayName("a handler that draws random numbers is reported under random faults, too")
  void randomNumbersUnderChaos() {
    assertThatThrownBy(runWithChaos(0L, sum -> sum + (long) (Math.random() * 1e9)))
        .hasMessageContaining("the handler is not deterministic");
  }

  @Test
  @DisplayName("a handler that reads the clock is reported")
  void readsClock() {
    assertThatThrownBy(runWithChaos(0L, sum -> sum + System.nanoTime()))
        .hasMessageContaining("the handler is not deterministic");
  }

  /**
   * {@code toString} depends on the iteration order of the collections; {@code equals} does not.
   */
  private record Names(Set<String> names, Map<String, Integer> sizes) implements CborSerializable {}

  private static int calls;

  @Test
  @DisplayName(
      "states that differ only in iteration order count as equal, even without an equals method")
  void iterationOrder() throws Throwable {
    BinaryOperator<String> alternate = (a, b) -> calls++ % 2 == 0 ? a : b;
    runThreeCommands(
            new StateWithoutEquals(new Names(Set.of(), Map.of())),
            state -> {
              var first = alternate.apply("a", "b");
              var names = new LinkedHashSet<String>();
              names.add(first);
              names.add("a");
              names.add("b");
              var sizes = new HashMap<String, Integer>();
              names.forEach(name -> sizes.put(name, name.length()));
              return new StateWithoutEquals(new Names(names, sizes));
            })
        .call();
  }

  private static final class StateWithoutEquals implements CborSerializable {
    public final Names names;

    @JsonCreator
    StateWithoutEquals(@JsonProperty("names") Names names) {
      this.names = names;
    }
  }

  private record NotSerializable(int number) {}

  @Test
  @DisplayName("a state that can't be written to a snapshot is reported when the group starts")
  void notSerializable() {
    assertThatThrownBy(
            runWithChaos(new NotSerializable(0), state -> new NotSerializable(state.number() + 1)))
        .hasMessageContaining("NotSerializable can't be serialized")
        .hasMessageContaining("Let it implement CborSerializable");
  }

  /** A state whose deserialization is faulty: it adds 1 to the number. */
  private record IncrementedOnRead(int number) implements CborSerializable {
    @JsonCreator
    static IncrementedOnRead read(@JsonProperty("number") int number) {
      return new IncrementedOnRead(number + 1);
    }
  }

  @Test
  @DisplayName("a state that differs after it was read from its snapshot is reported")
  void notReadAsWritten() {
    assertThatThrownBy(() ->
            Simulation.of(
                    new MachineFactory<>(
                            new IncrementedOnRead(0),
                            state -> new IncrementedOnRead(state.number() + 1))
                        ::create)
                .settings("snapshots { min-entries = 2, max-entries = 2, keep-size = 0 }")
                .run(cluster -> {
                  for (var i = 0; i < 10; i++) {
                    cluster.replicate(new Mark("command " + i), 3);
                  }
                  cluster.restart(cluster.awaitLeader());
                  cluster.runFor(Duration.ofSeconds(1));
                }))
        .hasMessageContaining("IncrementedOnRead.number changes to another Integer");
  }

  private interface Phase {}

  private record Running(String worker) implements Phase {}

  private record Jobs(Map<String, Phase> phases) implements CborSerializable {}

  @Test
  @DisplayName("a state that can't be read is reported without a snapshot, even if it is transient")
  void unreadableForOneCommand() {
    var empty = new Jobs(Map.of());
    var busy = new Jobs(Map.of("a", new Running("w")));
    var machine = new MachineFactory<>(empty, state -> state.equals(empty) ? busy : empty);
    assertThatThrownBy(() ->
            Simulation.of(machine::create)
                .run(cluster -> {
                  cluster.replicate(new Mark("start"), 3);
                  cluster.replicate(new Mark("finish"), 3);
                }))
        .hasMessageContainingAll("The state can't be restored", "at Jobs.phases[]");
  }
}
