package io.pekkoraft.guide;

import io.pekkoraft.guide.Account.Balance;
import io.pekkoraft.guide.Account.Deposit;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.ExtensionSetup;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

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
}
