package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehaviorWithEnforcedReplies;

/** The entity whose events the examples in projections.md read. */
public class Account
    extends EventSourcedBehaviorWithEnforcedReplies<
        Account.Command, Account.Event, Account.Balance> {
  public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Account");

  sealed interface Command extends CborSerializable {}

  record Deposit(long cents, ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  record Withdraw(long cents, ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  record GetBalance(ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  sealed interface Event extends CborSerializable {}

  record Changed(long cents) implements Event {}

  record Balance(long cents) implements CborSerializable {}

  public Account(PersistenceId id) {
    super(id);
  }

  static void init(ActorSystem<?> system) {
    var sharding = ClusterSharding.get(system);
    sharding.init(
        Entity.of(KEY, context -> new Account(PersistenceId.of("Account", context.getEntityId()))));
  }

  @Override
  public Balance emptyState() {
    return new Balance(0);
  }

  @Override
  public CommandHandlerWithReply<Command, Event, Balance> commandHandler() {
    return newCommandHandlerWithReplyBuilder()
        .forAnyState()
        .onCommand(
            Deposit.class,
            (balance, deposit) ->
                Effect()
                    .persist(new Changed(deposit.cents()))
                    .thenReply(deposit.replyTo(), StatusReply::success))
        .onCommand(
            Withdraw.class,
            (balance, withdraw) ->
                balance.cents() < withdraw.cents()
                    ? Effect().reply(withdraw.replyTo(), StatusReply.error("Insufficient funds"))
                    : Effect()
                        .persist(new Changed(-withdraw.cents()))
                        .thenReply(withdraw.replyTo(), StatusReply::success))
        .onCommand(
            GetBalance.class,
            (balance, get) -> Effect().reply(get.replyTo(), StatusReply.success(balance)))
        .build();
  }

  @Override
  public EventHandler<Balance, Event> eventHandler() {
    return newEventHandlerBuilder()
        .forAnyState()
        .onEvent(
            Changed.class, (balance, changed) -> new Balance(balance.cents() + changed.cents()))
        .build();
  }
}
