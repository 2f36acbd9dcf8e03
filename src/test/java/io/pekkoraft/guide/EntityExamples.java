package io.pekkoraft.guide;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.pekkoraft.PeerId;
import io.pekkoraft.guide.Account.Balance;
import io.pekkoraft.guide.Account.Deposit;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.testkit.RaftEntityTestKit;
import io.pekkoraft.testkit.SimulatedEntities;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.ExtensionSetup;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/**
 * Code for entities that the guide quotes. {@link GuideTest} runs it, and checks that the
 * quotations match.
 */
final class EntityExamples {
  private EntityExamples() {}

  static CompletionStage<Balance> deposit(ActorSystem<?> system) {
    var sharding = RaftSharding.get(system);
    sharding.init(Entity.of(Account.KEY, context -> new Account())).toCompletableFuture().join();

    var account = sharding.entityRefFor(Account.KEY, "alice");
    CompletionStage<Balance> balance =
        account.askWithStatus(replyTo -> new Deposit(100, replyTo), Duration.ofSeconds(5));

    return balance;
  }

  static ActorSystem<?> withClosedAccounts() {
    var accounts = new ExtensionSetup<>(RaftSharding.ID, ClosedAccounts::new) {};
    var system = ActorSystem.create(Behaviors.empty(), "test", ActorSystemSetup.create(accounts));

    return system;
  }

  static void withTestKit(ActorSystem<?> system) {
    var account = Entity.of(Account.KEY, context -> new Account());
    RaftEntityTestKit<Account.Command, Account.Event, Balance> kit =
        RaftEntityTestKit.create(system, account);

    var result = kit.<StatusReply<Balance>>runCommand(replyTo -> new Deposit(100, replyTo));

    assertEquals(new Account.Changed(100), result.event());
    assertEquals(new Balance(100), result.reply().getValue());
    assertEquals(new Balance(100), kit.restart().state());
  }

  static void inSimulator() {
    var account = Entity.of(Account.KEY, context -> new Account());
    SimulatedEntities.simulation()
        .run(
            cluster -> {
              var entities = SimulatedEntities.start(cluster, 2, account);
              var p1 = PeerId.of("p1");
              CompletableFuture<StatusReply<Balance>> deposit =
                  entities.ask(p1, Account.KEY, "alice", replyTo -> new Deposit(100, replyTo));
              cluster.await("the deposit is answered", deposit::isDone);

              entities.chaos(Duration.ofSeconds(5));
              cluster.recover();

              var balance = entities.ask(p1, Account.KEY, "alice", Account.GetBalance::new);
              cluster.await("the balance is read", balance::isDone);
              assertEquals(deposit.join(), balance.join());
            });
  }
}
