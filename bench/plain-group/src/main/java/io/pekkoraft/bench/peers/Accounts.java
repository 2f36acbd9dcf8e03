package io.pekkoraft.bench.peers;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.util.List;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** A state machine whose state is a large immutable map on the heap. */
final class Accounts extends StateMachine<Accounts.Balances> {
  record Open(List<String> accounts) implements Command<Long>, CborSerializable {}

  record Deposit(String account, long cents) implements Command<Long>, CborSerializable {}

  record Balances(PMap<String, Long> cents, long commands) implements CborSerializable {}

  @Override
  public Balances emptyState() {
    return new Balances(HashTreePMap.empty(), 0);
  }

  @Override
  public CommandHandler<Balances> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Open.class, this::open)
        .onCommand(Deposit.class, this::deposit)
        .build();
  }

  private Effect<Long, Balances> open(Balances balances, Open open) {
    var cents = balances.cents();
    for (var account : open.accounts()) {
      cents = cents.plus(account, 0L);
    }
    return Effect().persist(new Balances(cents, balances.commands() + 1)).thenReply(0L);
  }

  private Effect<Long, Balances> deposit(Balances balances, Deposit deposit) {
    var balance = balances.cents().getOrDefault(deposit.account(), 0L) + deposit.cents();
    var cents = balances.cents().plus(deposit.account(), balance);
    return Effect().persist(new Balances(cents, balances.commands() + 1)).thenReply(balance);
  }

  @Override
  public QueryHandler<Balances> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(CommandCounter.GetCount.class, (balances, _) -> balances.commands())
        .build();
  }
}
