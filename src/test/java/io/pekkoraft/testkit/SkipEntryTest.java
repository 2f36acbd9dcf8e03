package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.WithoutLogging;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("simulated")
@ExtendWith(WithoutLogging.class)
class SkipEntryTest {
  private static final int SEEDS = Integer.getInteger("sim.seeds", 5);
  private static final int COMMANDS_PER_FAILURE = 30;
  private static final Duration OPERATOR_INTERVAL = Duration.ofMillis(50);

  private static final class Overflowing extends StateMachine<Integer> {
    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Integer> commandHandler() {
      return (context, count, command) -> {
        if (command.toString().startsWith("overflow")) {
          throw new StackOverflowError();
        }
        return Effect().persist(count + 1).thenReply(count + 1);
      };
    }
  }

  /** Overflows the stack at random commands. */
  private static final class Unreliable extends StateMachine<Registers.Contents> {
    private final Registers registers = new Registers();
    private final SplittableRandom random;

    Unreliable(long seed) {
      this.random = new SplittableRandom(seed);
    }

    @Override
    public Registers.Contents emptyState() {
      return registers.emptyState();
    }

    @Override
    public CommandHandler<Registers.Contents> commandHandler() {
      var handler = registers.commandHandler();
      return (context, state, command) -> {
        if (random.nextInt(COMMANDS_PER_FAILURE) == 0) {
          throw new StackOverflowError();
        }
        return handler.handle(context, state, command);
      };
    }

    @Override
    public QueryHandler<Registers.Contents> queryHandler() {
      var handler = registers.queryHandler();
      return (state, query) -> {
        random.nextInt(); // Queries reach only some peers, so the peers fail at different commands.
        return handler.answer(state, query);
      };
    }
  }

  /** Asks the leader again and again to skip the entry that it can't apply, if any. */
  private static void operate(Cluster cluster) {
    cluster.lastLeader().ifPresent(cluster.admin()::skipEntry);
    cluster.later(OPERATOR_INTERVAL, () -> operate(cluster));
  }

  @Test
  @DisplayName("a group stops at a command that no peer can apply, until the entry is skipped")
  void stopsUntilSkipped() {
    Simulation.of(Overflowing::new)
        .peers(3)
        .overSeeds(
            SEEDS,
            cluster -> {
              cluster.replicate(new Mark("before"), 3);
              cluster.propose(cluster.awaitLeader(), new Mark("overflow"));
              cluster.runFor(Duration.ofSeconds(5));
              var refused = cluster.propose(cluster.awaitLeader(), new Mark("refused"));
              cluster.runFor(Duration.ofSeconds(1));
              assertThat(refused.outcome()).isEqualTo(Request.Outcome.REFUSED);
              operate(cluster);
              cluster.replicate(new Mark("after"), 3);
              cluster
                  .peers()
                  .forEach(
                      id ->
                          assertThat(cluster.applied(id))
                              .containsExactly(new Mark("before"), new Mark("after")));
            });
  }

  @Test
  @DisplayName(
      "under random faults, no peer applies an entry that another one skips, and nothing else is"
          + " lost")
  void underChaos() {
    Simulation.of(Overflowing::new)
        .peers(3)
        .settings("snapshots { min-entries = 5, max-entries = 10, keep-entries = 0 }")
        .overSeeds(
            SEEDS,
            cluster -> {
              operate(cluster);
              Chaos.run(
                  cluster,
                  Duration.ofSeconds(10),
                  number -> new Mark((number % 20 == 7 ? "overflow" : "c") + number));
            });
  }

  @Test
  @DisplayName("handlers that sometimes fail on single peers cause no wrong reply")
  void unreliableHandlers() {
    for (var each = 1; each <= SEEDS; each++) {
      long seed = each;
      Simulation.of(() -> new Unreliable(seed))
          .peers(3 + (int) (seed % 3))
          .seed(seed)
          .settings(Chaos.settings(seed) + "group.restart-backoff { min = 5ms, max = 50ms }")
          .checkHistory(RegisterOrder::requireLinearizable)
          .run(
              cluster ->
                  Chaos.run(
                      cluster,
                      Duration.ofSeconds(10),
                      new Registers.Workload().withSessionClients((int) (seed % 4))));
    }
  }
}
