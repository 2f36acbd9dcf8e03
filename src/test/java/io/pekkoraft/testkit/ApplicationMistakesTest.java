package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.CountingStateMachine.Count;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.serialization.Serialization;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks that a simulation fails with a clear message when the application's code is faulty. */
@Tag("simulated")
@ExtendWith(WithoutLogging.class)
@FullTier
class ApplicationMistakesTest {
  /** A command, query or result that no serializer accepts. */
  private record Unserializable() implements Command<Integer>, Query<Integer> {}

  /** Answers each command and query with the same result. */
  private static final class ConstantResultMachine extends StateMachine<Integer> {
    private final Object result;

    private ConstantResultMachine(Object result) {
      this.result = result;
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Integer> commandHandler() {
      return (context, state, command) -> Effect().reply(result);
    }

    @Override
    public QueryHandler<Integer> queryHandler() {
      return (state, query) -> result;
    }
  }

  private static void assertNotSerializable(Object result, List<Consumer<Cluster>> requests) {
    assertThat(requests)
        .allSatisfy(request ->
            assertThatThrownBy(
                    () -> Simulation.of(() -> new ConstantResultMachine(result)).run(request))
                .hasMessageContaining("failed: " + Unserializable.class.getName())
                .hasMessageContaining("implements CborSerializable"));
  }

  @Test
  @DisplayName(
      "a command or query that can't be serialized fails the run, whichever client sends it")
  void notSerializableRequest() {
    assertNotSerializable(
        0,
        List.of(
            cluster -> cluster.propose(cluster.awaitLeader(), new Unserializable()),
            cluster -> cluster.newClient().propose(new Unserializable()),
            cluster -> cluster.newGroupClient().propose(new Unserializable()),
            cluster -> cluster.newGroupClient().read(new Unserializable())));
  }

  @Test
  @DisplayName("a result that can't be serialized fails the run")
  void notSerializableResult() {
    assertNotSerializable(
        new Unserializable(),
        List.of(
            cluster -> cluster.propose(cluster.awaitLeader(), new Mark("x")),
            cluster -> cluster.newClient().propose(new Mark("x")),
            cluster -> cluster.newGroupClient().propose(new Mark("x")),
            cluster -> cluster.read(cluster.awaitLeader(), new Count())));
  }

  private record Untyped(Object content) implements Command<Integer>, CborSerializable {}

  @Test
  @DisplayName("a command or result that serialization changes fails the run")
  void changedValue() {
    var change = "Untyped.content changes from Long to Integer";
    assertThatThrownBy(() ->
            Simulation.of(() -> new ConstantResultMachine(0))
                .run(cluster -> cluster.replicate(new Untyped(5L), 3)))
        .hasMessageContaining(change);
    assertThatThrownBy(() ->
            Simulation.of(() -> new ConstantResultMachine(new Untyped(5L)))
                .run(cluster -> cluster.replicate(new Mark("x"), 3)))
        .hasMessageContaining(change);
  }

  @Test
  @DisplayName("a result may be an Optional, which Pekko's remoting serializes")
  void optionalResult() {
    Simulation.of(() -> new ConstantResultMachine(Optional.of(new Mark("y"))))
        .run(cluster -> cluster.newClient().propose(new Mark("x")));
  }

  private static final List<Error> ERRORS =
      List.of(
          new Error("on purpose"),
          new StackOverflowError("on purpose"),
          new OutOfMemoryError("on purpose"),
          new NoClassDefFoundError("on purpose"));

  /** Throws an error when it applies a command or, with {@code atStart}, when the peer starts. */
  private static final class ThrowingMachine extends StateMachine<Integer> {
    private final Error error;
    private final boolean atStart;

    private ThrowingMachine(Error error, boolean atStart) {
      this.error = error;
      this.atStart = atStart;
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public SnapshotFormat<Integer> snapshotFormat(Serialization serialization) {
      if (atStart) {
        throw error;
      }
      return super.snapshotFormat(serialization);
    }

    @Override
    public CommandHandler<Integer> commandHandler() {
      return (context, count, command) -> {
        throw error;
      };
    }
  }

  @Test
  @DisplayName(
      "a run fails, naming the cause, if a peer still can't apply its log when the run ends")
  void canNotApply() {
    for (var error : ERRORS) {
      assertThatThrownBy(
              () ->
                  Simulation.of(() -> new ThrowingMachine(error, false))
                      .run(cluster -> {
                        cluster.propose(cluster.awaitLeader(), new Mark("x"));
                        cluster.runFor(Duration.ofSeconds(1));
                      }),
              error.toString())
          .hasMessageMatching("(?s)Seed \\d+ failed: p\\d can't apply the entry.*on purpose.*");
    }
  }

  @Test
  @DisplayName(
      "a run fails, naming the cause, if the state machine throws an error when a peer starts")
  void errorAtStart() {
    for (var error : ERRORS) {
      assertThatThrownBy(
              () ->
                  Simulation.of(() -> new ThrowingMachine(error, true))
                      .run(cluster -> cluster.runFor(Duration.ofSeconds(1))),
              error.toString())
          .hasMessageMatching("(?s).*p\\d.1 (stopped by itself|was terminated by).*on purpose.*");
    }
  }
}
