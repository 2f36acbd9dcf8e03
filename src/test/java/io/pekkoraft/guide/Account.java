package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;

/** An account as a replicated entity, with its types of commands, events and state. */
public class Account extends RaftEntity<Account.Command, Account.Event, Account.Balance> {
  public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Account");

  sealed interface Command extends CborSerializable {}

  record Deposit(long cents, ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  record Withdraw(long cents, ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  record GetBalance(ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  sealed interface Event extends CborSerializable {}

  record Changed(long cents) implements Event {}

  record Balance(long cents) implements CborSerializable {}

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
