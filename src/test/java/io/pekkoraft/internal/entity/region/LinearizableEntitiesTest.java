package io.pekkoraft.internal.entity.region;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.RaftException;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.entity.region.Account.Balance;
import io.pekkoraft.internal.entity.region.Account.Deposit;
import io.pekkoraft.internal.entity.region.Account.Get;
import io.pekkoraft.internal.entity.region.Account.Withdraw;
import io.pekkoraft.internal.placement.LocalPlacement;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.testkit.linearizability.History;
import io.pekkoraft.testkit.linearizability.Linearizability;
import io.pekkoraft.tool.dashboard.FaultInjection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LinearizableEntitiesTest {
  private static final int MIN_ROUNDS = 8;
  private static final int MAX_ROUNDS = 40;
  private static final int CLIENTS = 4;
  private static final int OPERATIONS_PER_CLIENT = 30;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final EntityTypeKey<Account.Command> KEY =
      EntityTypeKey.create(Account.Command.class, "Account");

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  "pekko-raft { event-store.groups = 1, sharding.passivate-idle-after = 1ms }")
              .withFallback(ConfigFactory.parseString(LocalPlacement.TEST_REPLICAS + " = 3"))
              .withFallback(ConfigFactory.load("in-memory.conf")));
  private final RaftSharding sharding = RaftSharding.get(kit.system());
  private final History history = new History();
  private final TestProbe<RoleChanged> roles = kit.createTestProbe(RoleChanged.class);
  private final AtomicInteger sentDeposits = new AtomicInteger();
  private final AtomicInteger decidedDeposits = new AtomicInteger();

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  enum Kind {
    DEPOSIT,
    WITHDRAW,
    GET
  }

  record Operation(String account, Kind kind, long amount) implements Command<String> {}

  /** The sequential specification of one account, against which the history is checked. */
  static final class AccountModel extends StateMachine<Balance> {
    @Override
    public Balance emptyState() {
      return new Balance(0, 0);
    }

    @Override
    public CommandHandler<Balance> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Operation.class,
              (balance, operation) -> {
                if (operation.kind() == Kind.GET) {
                  return Effect().reply(balance.toString());
                }
                var delta =
                    operation.kind() == Kind.DEPOSIT ? operation.amount() : -operation.amount();
                if (balance.amount() + delta < 0) {
                  return Effect().reply("refused");
                }
                var after = new Balance(balance.amount() + delta, balance.changes() + 1);
                return Effect().persist(after).thenReply(after.toString());
              })
          .build();
    }
  }

  private CompletableFuture<StatusReply<Balance>> ask(Operation operation) {
    return sharding
        .entityRefFor(KEY, operation.account())
        .<StatusReply<Balance>>ask(
            replyTo ->
                switch (operation.kind()) {
                  case DEPOSIT -> new Deposit(operation.amount(), replyTo);
                  case WITHDRAW -> new Withdraw(operation.amount(), replyTo);
                  case GET -> new Get(replyTo);
                },
            TIMEOUT)
        .toCompletableFuture();
  }

  /**
   * Sends one operation after the other. After a failed operation, the client continues under
   * another name, because an operation with an unknown outcome may still take effect later.
   *
   * @return the number of operations with a result
   */
  private CompletableFuture<Integer> runClient(
      String client, SplittableRandom random, int operationsLeft) {
    if (operationsLeft == 0) {
      return CompletableFuture.completedFuture(0);
    }
    var kinds = Kind.values();
    var operation =
        new Operation(
            "e" + random.nextInt(2), kinds[random.nextInt(kinds.length)], random.nextInt(1, 5));
    if (operation.kind() == Kind.DEPOSIT) {
      sentDeposits.incrementAndGet();
    }
    var call = history.called(client, operation);
    return ask(operation)
        .handle(
            (reply, failure) -> {
              if (failure == null) {
                call.returned(reply.isSuccess() ? reply.getValue().toString() : "refused");
                return 1;
              }
              var cause = Causes.unwrapped(failure);
              assertThat(cause).isInstanceOf(RaftException.class);
              if (cause instanceof RaftException.OutcomeUnknown) {
                call.unknown();
              } else {
                call.refused();
              }
              return 0;
            })
        .thenCompose(
            results ->
                runClient(results == 1 ? client : client + "'", random, operationsLeft - 1)
                    .thenApply(laterResults -> laterResults + results));
  }

  @Test
  @DisplayName("each entity is linearizable while leaders are isolated and restarted")
  void linearizable() throws Exception {
    kit.system().eventStream().tell(new EventStream.Subscribe<>(RoleChanged.class, roles.getRef()));
    sharding
        .init(Entity.of(KEY, context -> new Account(decidedDeposits::incrementAndGet)))
        .toCompletableFuture()
        .get(20, TimeUnit.SECONDS);
    var group = RaftStore.get(kit.system()).groups().get(0);
    var operationsWithResult = 0;
    var leader = awaitLeaderAfter(Term.ZERO);
    for (var round = 0;
        round < MIN_ROUNDS || (!hasInterruptedWrite() && round < MAX_ROUNDS);
        round++) {
      var clients = new ArrayList<CompletableFuture<Integer>>();
      for (var i = 0; i < CLIENTS; i++) {
        clients.add(
            runClient(
                "c" + round + "-" + i,
                new SplittableRandom(round * 10 + i),
                OPERATIONS_PER_CLIENT));
      }
      if (round % 2 == 0) {
        FaultInjection.get(kit.system()).isolate("events-0", leader.peer());
      } else {
        group.admin().restartPeer(leader.peer()).toCompletableFuture().get(40, TimeUnit.SECONDS);
      }
      var newLeader = awaitLeaderAfter(leader.term());
      FaultInjection.get(kit.system()).heal("events-0", leader.peer());
      for (var client : clients) {
        operationsWithResult += client.get(60, TimeUnit.SECONDS);
      }
      leader = newLeader;
    }
    assertThat(operationsWithResult)
        .isGreaterThan(MIN_ROUNDS * CLIENTS * OPERATIONS_PER_CLIENT / 2);
    Linearizability.of(new AccountModel())
        .perKey(Operation.class, Operation::account)
        .requireLinearizable(history);
    assertThat(hasInterruptedWrite()).as("a fault has interrupted a write").isTrue();
  }

  /**
   * Whether a deposit was decided again, because its first write was lost. This needs a leader that
   * happens to be isolated while it handles a deposit, so the test may need extra rounds.
   */
  private boolean hasInterruptedWrite() {
    return decidedDeposits.get() > sentDeposits.get();
  }

  /** Waits for a leader in a newer term than {@code before}. */
  private RoleChanged awaitLeaderAfter(Term before) {
    while (true) {
      var changed = roles.receiveMessage(Duration.ofSeconds(20));
      if (changed.group().equals("events-0")
          && changed.role() == RaftStatus.Role.LEADER
          && changed.term().isNewerThan(before)) {
        return changed;
      }
    }
  }
}
