package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.Seeds;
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
@FullTier
class SkipEntryTest {
  private static final int SEEDS = Seeds.count(5);
  private static final int COMMANDS_PER_FAILURE = 30;
  private static final Duration SKIP_INTERVAL = Duration.ofMillis(50);

  /**
   * Counts commands, and throws a {@link StackOverflowError} for each command whose text begins
   * with "overflow".
   */
  private static final class OverflowOnCommand extends StateMachine<Integer> {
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

  /** {@link Registers} that throw a {@link StackOverflowError} at random commands. */
  private static final class OverflowAtRandom extends StateMachine<Registers.Contents> {
    private final Registers registers = new Registers();
    private final SplittableRandom random;

    OverflowAtRandom(long seed) {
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
        // Only some peers answer a query, so this draw makes the peers fail at different commands.
        random.nextInt();
        return handler.answer(state, query);
      };
    }
  }

  /**
   * Acts like an operator who periodically asks the leader to skip any entry that it can't apply.
   */
  private static void keepSkippingFailedEntries(Cluster cluster) {
    cluster.lastLeader().ifPresent(cluster.admin()::skipEntry);
    cluster.later(SKIP_INTERVAL, () -> keepSkippingFailedEntries(cluster));
  }

  /** Selects one command in 20, but none of the first few commands of a run. */
  private static boolean overflows(int commandNumber) {
    return commandNumber % 20 == 7;
  }

  @Test
  @DisplayName("a group stops at a command that no peer can apply, until the entry is skipped")
  void stopsUntilSkipped() {
    Simulation.of(OverflowOnCommand::new)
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
              keepSkippingFailedEntries(cluster);
              cluster.replicate(new Mark("after"), 3);
              cluster
                  .peers()
                  .forEach(id ->
                      assertThat(cluster.applied(id))
                          .containsExactly(new Mark("before"), new Mark("after")));
            });
  }

  @Test
  @DisplayName(
      "under random faults, no peer applies an entry that another peer skips, and no other entry"
          + " is lost")
  void underChaos() {
    Simulation.of(OverflowOnCommand::new)
        .peers(3)
        .settings("snapshots { min-entries = 5, max-entries = 10, keep-size = 0 }")
        .overSeeds(
            SEEDS,
            cluster -> {
              keepSkippingFailedEntries(cluster);
              Chaos.run(
                  cluster,
                  Duration.ofSeconds(10),
                  number -> new Mark((overflows(number) ? "overflow" : "c") + number));
            });
  }

  @Test
  @DisplayName(
      "the history stays linearizable although handlers fail at random on individual peers")
  void unreliableHandlers() {
    for (var each = 1; each <= SEEDS; each++) {
      long seed = each;
      Simulation.of(() -> new OverflowAtRandom(seed))
          .peers(3 + (int) (seed % 3))
          .seed(seed)
          .settings(Chaos.settings(seed) + "group.restart-backoff { min = 5ms, max = 50ms }")
          .checkHistory(RegisterOrder::requireLinearizable)
          .run(cluster ->
              Chaos.run(
                  cluster,
                  Duration.ofSeconds(10),
                  new Registers.Workload().withSessionClients((int) (seed % 4))));
    }
  }
}
