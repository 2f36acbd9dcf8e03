package io.pekkoraft.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.testkit.Chaos;
import io.pekkoraft.testkit.Request;
import io.pekkoraft.testkit.Simulation;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The example tests that docs/raft/testing.md quotes. */
@Tag("simulated")
class CounterTest {
  @Test
  @DisplayName("an isolated leader commits nothing, and the other peers elect another leader")
  void isolatedLeader() {
    Simulation.of(Counter::new)
        .peers(3)
        .seed(42)
        .run(cluster -> {
          var old = cluster.awaitLeader();
          cluster.isolate(old);
          var lost = cluster.propose(old, new Counter.Add(1)); // is not committed
          var added = cluster.newClient().propose(new Counter.Add(2)); // is committed
          cluster.await("the sum", () -> added.outcome() == Request.Outcome.DONE);
          assertThat(added.result()).isEqualTo(2);
          cluster.heal(old);
          cluster.await("a reply", () -> lost.outcome() == Request.Outcome.UNKNOWN);
        });
  }

  @Test
  @FullTier
  @DisplayName("accounts stay linearizable under random faults")
  void chaos() {
    Simulation.of(Accounts::new)
        .linearizable(Accounts.OnAccount.class, Accounts.OnAccount::account)
        .overSeeds(
            10,
            cluster ->
                Chaos.run(
                    cluster,
                    Duration.ofSeconds(10),
                    number -> new Accounts.Deposit("account-" + number % 100, number)));
  }
}
