package io.pekkoraft.internal.entity.region;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;

/**
 * An entity for tests: a bank account whose balance is never negative. Each event contains the
 * number of earlier changes, so the event handler detects an event that is applied to the wrong
 * state.
 */
public final class Account extends RaftEntity<Account.Command, Account.Event, Account.Balance> {
  public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Account");

  public sealed interface Command extends CborSerializable {}

  public record Deposit(long amount, ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  public record Withdraw(long amount, ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  public record Get(ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  /** A command whose handler throws an exception. */
  public record Throw(ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  /** A command whose event has no serializer. */
  public record Unserializable(ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  /** A command that can't be serialized, because Jackson calls its getter, which throws. */
  static final class Unsendable implements Command {
    public String getText() {
      throw new IllegalStateException("No text.");
    }
  }

  interface Event {}

  record Changed(long delta, long earlierChanges) implements Event, CborSerializable {}

  record UnserializableEvent() implements Event {}

  public record Balance(long amount, long changes) implements CborSerializable {}

  private final Runnable onDeposit;

  public Account() {
    this(() -> {});
  }

  public Account(Runnable onDeposit) {
    this.onDeposit = onDeposit;
  }

  public static Entity<Command> entity() {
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
                    .persist(new UnserializableEvent())
                    .thenReply(unserializable.replyTo(), StatusReply::success))
        .onCommand(
            Throw.class,
            (balance, command) -> {
              throw new IllegalStateException("The command handler fails on purpose.");
            })
        .build();
  }

  @Override
  public EventHandler<Balance, Event> eventHandler() {
    return newEventHandlerBuilder()
        .forAnyState()
        .onEvent(UnserializableEvent.class, (balance, unserializable) -> balance)
        .onEvent(
            Changed.class,
            (balance, changed) -> {
              if (changed.earlierChanges() != balance.changes()
                  || balance.amount() + changed.delta() < 0) {
                throw new AssertionError(
                    "The event was decided on another state: " + changed + ", " + balance);
              }
              return new Balance(balance.amount() + changed.delta(), balance.changes() + 1);
            })
        .build();
  }
}
