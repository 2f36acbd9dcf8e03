package io.pekkoraft.internal.sharding;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.sharding.CommandHandlerWithReply;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.EventHandler;
import io.pekkoraft.sharding.RaftEntity;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * An account whose balance is never negative. Each event contains the number of earlier changes.
 */
public final class Account extends RaftEntity<Account.Command, Account.Event, Account.Balance> {
  public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Account");

  public sealed interface Command extends CborSerializable {}

  public record Deposit(long amount, ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  public record Withdraw(long amount, ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  public record Get(ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  /** A command whose handler throws an exception. */
  public record Nonsense(ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  /** A command whose event has no serializer. */
  public record Unserializable(ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  /** A command whose serializer, Jackson, fails. */
  static final class Unsendable implements Command {
    public String getText() {
      throw new IllegalStateException("No text.");
    }
  }

  interface Event {}

  record Changed(long by, long number) implements Event, CborSerializable {}

  record Strange() implements Event {}

  public record Balance(long amount, long changes) implements CborSerializable {}

  private final Runnable onDeposit;

  public Account() {
    this(() -> {});
  }

  Account(Runnable onDeposit) {
    this.onDeposit = onDeposit;
  }

  static Entity<Command> entity() {
    return Entity.of(KEY, context -> new Account());
  }

  @Override
  public Balance emptyState() {
    return new Balance(0, 0);
  }

  @Override
  public CommandHandlerWithReply<Command, Event, Balance> commandHandler() {
    return newCommandHandlerWithReplyBuilder()
        .forAnyState()
        .onCommand(
            Deposit.class,
            (balance, deposit) -> {
              onDeposit.run();
              return Effect()
                  .persist(new Changed(deposit.amount(), balance.changes()))
                  .thenReply(deposit.replyTo(), StatusReply::success);
            })
        .onCommand(
            Withdraw.class,
            (balance, withdraw) ->
                withdraw.amount() > balance.amount()
                    ? Effect().reply(withdraw.replyTo(), StatusReply.error("Not enough"))
                    : Effect()
                        .persist(new Changed(-withdraw.amount(), balance.changes()))
                        .thenReply(withdraw.replyTo(), StatusReply::success))
        .onCommand(
            Get.class,
            (balance, get) -> Effect().reply(get.replyTo(), StatusReply.success(balance)))
        .onCommand(
            Unserializable.class,
            (balance, unserializable) ->
                Effect()
                    .persist(new Strange())
                    .thenReply(unserializable.replyTo(), StatusReply::success))
        .onCommand(
            Nonsense.class,
            (balance, nonsense) -> {
              throw new IllegalStateException("Nonsense");
            })
        .build();
  }

  @Override
  public EventHandler<Balance, Event> eventHandler() {
    return newEventHandlerBuilder()
        .forAnyState()
        .onEvent(Strange.class, (balance, strange) -> balance)
        .onEvent(
            Changed.class,
            (balance, changed) -> {
              if (changed.number() != balance.changes() || balance.amount() + changed.by() < 0) {
                throw new AssertionError(
                    "The event was decided on another state: " + changed + ", " + balance);
              }
              return new Balance(balance.amount() + changed.by(), balance.changes() + 1);
            })
        .build();
  }
}
