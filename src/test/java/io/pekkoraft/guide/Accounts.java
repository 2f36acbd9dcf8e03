package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** Several accounts in one state. */
public class Accounts extends StateMachine<Accounts.Balances> {
  public sealed interface OnAccount extends CborSerializable {
    String account();
  }

  public record Deposit(String account, long cents) implements OnAccount, Command<Balance> {}

  public record Withdraw(String account, long cents) implements OnAccount, Command<Reply> {}

  public record GetBalance(String account) implements OnAccount, Query<Balance> {}

  public sealed interface Reply extends CborSerializable {}

  public record Balance(long cents) implements Reply {}

  public record InsufficientFunds(long cents) implements Reply {}

  public record Balances(PMap<String, Long> cents) implements CborSerializable {
    long of(String account) {
      return cents.getOrDefault(account, 0L);
    }

    Balances with(String account, long balance) {
      return new Balances(cents.plus(account, balance));
    }
  }

  @Override
  public Balances emptyState() {
    return new Balances(HashTreePMap.empty());
  }

  @Override
  public CommandHandler<Balances> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(
            Deposit.class,
            (balances, deposit) -> {
              var balance = balances.of(deposit.account()) + deposit.cents();
              return Effect()
                  .persist(balances.with(deposit.account(), balance))
                  .thenReply(new Balance(balance));
            })
        .onCommand(
            Withdraw.class,
            (balances, withdraw) -> {
              var balance = balances.of(withdraw.account()) - withdraw.cents();
              return balance < 0
                  ? Effect().reply(new InsufficientFunds(balances.of(withdraw.account())))
                  : Effect()
                      .persist(balances.with(withdraw.account(), balance))
                      .thenReply(new Balance(balance));
            })
        .build();
  }

  @Override
  public QueryHandler<Balances> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(GetBalance.class, (balances, get) -> new Balance(balances.of(get.account())))
        .build();
  }
}
