package io.pekkoraft.bench.peers;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** Pekko Raft with the state machine of docs/raft/state-machines.md. A command is a deposit. */
public final class AccountsPeer extends PekkoRaftPeer {
  private final Keys keys = new Keys();

  /** The guide's machine, without the withdrawals and queries that the benchmark does not send. */
  public static final class Accounts extends StateMachine<Accounts.Balances> {
    public record Deposit(String account, long cents)
        implements CborSerializable, Command<Balance> {}

    public record Balance(long cents) implements CborSerializable {}

    public record Balances(PMap<String, Long> cents) implements CborSerializable {}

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
                var balance =
                    balances.cents().getOrDefault(deposit.account(), 0L) + deposit.cents();
                return Effect()
                    .persist(new Balances(balances.cents().plus(deposit.account(), balance)))
                    .thenReply(new Balance(balance));
              })
          .build();
    }

    @Override
    public QueryHandler<Balances> queryHandler() {
      return newQueryHandlerBuilder().build();
    }
  }

  @Override
  StateMachine<?> stateMachine() {
    return new Accounts();
  }

  @Override
  public void propose(byte[] unused, Callback callback) {
    group()
        .propose(new Accounts.Deposit(keys.next(), 1000))
        .whenComplete((balance, failure) -> callback.completed(failure));
  }
}
