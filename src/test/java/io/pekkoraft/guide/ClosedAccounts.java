package io.pekkoraft.guide;

import io.pekkoraft.guide.Account.Deposit;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.javadsl.EntityRef;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.testkit.TestEntityRef;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.StatusReply;

/** A test stub of sharding that sends all commands to one actor, which refuses every deposit. */
final class ClosedAccounts extends RaftSharding {
  private final ActorSystem<?> system;
  private final ActorRef<Account.Command> account;

  ClosedAccounts(ActorSystem<?> system) {
    super(system);
    this.system = system;
    this.account =
        system.systemActorOf(
            Behaviors.receive(Account.Command.class)
                .onMessage(
                    Deposit.class,
                    deposit -> {
                      deposit.replyTo().tell(StatusReply.error("The account is closed"));
                      return Behaviors.same();
                    })
                .build(),
            "account",
            Props.empty());
  }

  @Override
  public <Command> CompletionStage<Done> init(Entity<Command> entity) {
    return CompletableFuture.completedStage(Done.getInstance());
  }

  @Override
  public <Command> EntityRef<Command> entityRefFor(EntityTypeKey<Command> key, String entityId) {
    return TestEntityRef.of(system, key, entityId, account.unsafeUpcast());
  }
}
