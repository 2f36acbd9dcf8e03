package io.pekkoraft.sharding.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.callbackThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.RaftException;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.entity.region.Account;
import io.pekkoraft.internal.entity.region.Account.Balance;
import io.pekkoraft.internal.entity.region.Account.Deposit;
import io.pekkoraft.internal.entity.region.Account.Get;
import io.pekkoraft.internal.entity.region.Account.Throw;
import io.pekkoraft.internal.entity.region.Account.Unserializable;
import io.pekkoraft.internal.entity.region.Account.Withdraw;
import io.pekkoraft.internal.placement.LocalPlacement;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.store.javadsl.RaftStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RaftShardingTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.event-store { min-groups = 1 }")
              .withFallback(ConfigFactory.parseString(LocalPlacement.TEST_REPLICAS + " = 3"))
              .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));

  private final RaftSharding sharding = RaftSharding.get(kit.system());

  /** Starts an entity type. Each test uses its own name, so that tests share no entities. */
  private EntityTypeKey<Account.Command> start(String name) throws Exception {
    var key = EntityTypeKey.create(Account.Command.class, name);
    await(sharding.init(Entity.of(key, context -> new Account())));
    return key;
  }

  private static CompletionStage<Balance> deposit(EntityRef<Account.Command> account, long amount) {
    return account.askWithStatus(replyTo -> new Deposit(amount, replyTo), TIMEOUT);
  }

  private static Balance balance(EntityRef<Account.Command> account) throws Exception {
    return await(account.<Balance>askWithStatus(Get::new, TIMEOUT));
  }

  @Test
  @DisplayName(
      "a command's events are reflected in its reply and in later reads of only its entity")
  void writesAndReads() throws Exception {
    var key = start("Plain");
    var account = sharding.entityRefFor(key, "a");
    assertThat(balance(account)).isEqualTo(new Balance(0, 0));
    assertThat(await(deposit(account, 5))).isEqualTo(new Balance(5, 1));
    assertThat(balance(account)).isEqualTo(new Balance(5, 1));
    assertThat(balance(sharding.entityRefFor(key, "b"))).isEqualTo(new Balance(0, 0));
  }

  @Test
  @DisplayName("while handlers block, other entities of their group are served")
  void blockedHandlers() throws Exception {
    var count = 20;
    var blocked = new CountDownLatch(count);
    var release = new CompletableFuture<Void>();
    var key = EntityTypeKey.create(Account.Command.class, "Slow");
    await(
        sharding.init(
            Entity.of(
                key,
                context ->
                    new Account(
                        () -> {
                          blocked.countDown();
                          release.join();
                        }))));
    var replies =
        IntStream.range(0, count)
            .mapToObj(i -> deposit(sharding.entityRefFor(key, "e" + i), 1))
            .toList();
    try {
      assertThat(blocked.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      await(deposit(sharding.entityRefFor(start("Other"), "a"), 1));
    } finally {
      release.complete(null);
    }
    for (var reply : replies) {
      assertThat(await(reply)).isEqualTo(new Balance(1, 1));
    }
  }

  @Test
  @DisplayName("a callback on the result of init may block on a command")
  void blockingCallback() throws Exception {
    var key = EntityTypeKey.create(Account.Command.class, "Blocking");
    var balance =
        sharding
            .init(Entity.of(key, context -> new Account()))
            .thenApply(
                done -> deposit(sharding.entityRefFor(key, "a"), 1).toCompletableFuture().join());
    assertThat(await(balance)).isEqualTo(new Balance(1, 1));
  }

  @Test
  @DisplayName("an ask is refused while its group has a backlog, and admitted when that has ended")
  void overload() throws Exception {
    var key = start("Busy");
    var accounts =
        IntStream.range(0, 100_000)
            .mapToObj(Integer::toString)
            .filter(
                id ->
                    Slices.groupOf("Busy|" + id, RaftStore.get(kit.system()).groups().size()) == 0)
            .limit(32)
            .map(id -> sharding.entityRefFor(key, id))
            .toList();
    var withheld = new ArrayList<ActorRef<Done>>();
    var backlog =
        accounts.stream()
            .map(
                account ->
                    account.<Done>ask(
                        replyTo -> {
                          withheld.add(replyTo);
                          return new Get(kit.system().ignoreRef());
                        },
                        TIMEOUT))
            .toList();
    Callable<Balance> hurried =
        () -> await(accounts.get(0).<Balance>askWithStatus(Get::new, Duration.ofNanos(4)));

    assertThatThrownBy(hurried::call).hasMessageContaining("gets more commands than it can handle");

    withheld.forEach(replyTo -> replyTo.tell(Done.done()));
    for (var ask : backlog) {
      await(ask);
    }
    assertThat(String.valueOf(catchThrowable(hurried::call))).doesNotContain("gets more commands");
  }

  @Test
  @DisplayName("an error reply fails the future of askWithStatus, and the entity is unchanged")
  void errorReply() throws Exception {
    var account = sharding.entityRefFor(start("Overdrawn"), "a");
    await(deposit(account, 5));

    assertThatThrownBy(
            () ->
                await(account.<Balance>askWithStatus(replyTo -> new Withdraw(6, replyTo), TIMEOUT)))
        .hasMessageContaining("Not enough");
    assertThat(balance(account)).isEqualTo(new Balance(5, 1));
  }

  @Test
  @DisplayName(
      "callbacks run on the client dispatcher, and direct callbacks on the entity dispatcher")
  void directCallbacks() throws Exception {
    var account = sharding.entityRefFor(start("Direct"), "a");
    assertThat(callbackThread(() -> deposit(account, 1))).contains("pekko-raft.client-dispatcher");
    assertThat(callbackThread(() -> deposit(account.withDirectCallbacks(), 1)))
        .contains("pekko-raft.entity-dispatcher");
  }

  @Test
  @DisplayName("an actor asks an entity through its context, like any other actor")
  void askFromActor() throws Exception {
    var account = sharding.entityRefFor(start("Asked"), "a");
    var probe = kit.createTestProbe(Balance.class);
    kit.spawn(
        Behaviors.<Balance>setup(
            context -> {
              context.askWithStatus(
                  Balance.class,
                  account,
                  TIMEOUT,
                  replyTo -> new Deposit(5, replyTo),
                  (balance, failure) -> balance);
              return Behaviors.receiveMessage(
                  balance -> {
                    probe.getRef().tell(balance);
                    return Behaviors.stopped();
                  });
            }));
    assertThat(probe.receiveMessage(TIMEOUT)).isEqualTo(new Balance(5, 1));
  }

  @Test
  @DisplayName(
      "the caller gets the error of a command handler that throws, and the entity is unchanged")
  void handlerThrows() throws Exception {
    var account = sharding.entityRefFor(start("Throwing"), "a");
    await(deposit(account, 1));
    assertThatThrownBy(() -> await(account.<Balance>askWithStatus(Throw::new, TIMEOUT)))
        .hasCauseInstanceOf(RaftException.CommandFailed.class)
        .hasMessageContaining("fails on purpose");
    assertThat(await(deposit(account, 1))).isEqualTo(new Balance(2, 2));
  }

  @Test
  @DisplayName("a command whose event can't be serialized is refused, and the entity is unchanged")
  void unserializableEvent() throws Exception {
    var account = sharding.entityRefFor(start("Unserializable"), "a");
    await(deposit(account, 1));
    assertThatThrownBy(() -> await(account.<Balance>askWithStatus(Unserializable::new, TIMEOUT)))
        .hasCauseInstanceOf(RaftException.CommandRefused.class)
        .hasMessageContaining("CborSerializable");
    assertThat(await(deposit(account, 1))).isEqualTo(new Balance(2, 2));
  }

  @Test
  @DisplayName(
      "an id with a control character or an unpaired surrogate is rejected, and the error does not"
          + " contain the id")
  void rejectsUnprintableIds() throws Exception {
    var key = start("Printable");
    for (var id : List.of("a\nINFO forged", "\u001b[2J", "\u0000", "a\u0085b", "Ann \uD83D")) {
      assertThatThrownBy(() -> sharding.entityRefFor(key, id))
          .isInstanceOf(IllegalArgumentException.class)
          .satisfies(error -> assertThat(error.getMessage()).doesNotContain(id));
    }
  }

  @Test
  @DisplayName("an id may have 1000 characters; the error for a longer id names its length")
  void rejectsLongIds() throws Exception {
    var key = start("Long");
    assertThat(await(deposit(sharding.entityRefFor(key, "\u20ac".repeat(1000)), 5)))
        .isEqualTo(new Balance(5, 1));
    assertThatThrownBy(() -> sharding.entityRefFor(key, "a".repeat(1001)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("1000 characters, but had 1001");
  }

  @Test
  @DisplayName(
      "many commands to one entity are in flight, and each sees the state after the previous"
          + " one")
  void inFlight() throws Exception {
    var account = sharding.entityRefFor(start("Busy"), "a");
    var replies = new ArrayList<CompletionStage<Balance>>();
    for (var i = 0; i < 500; i++) {
      replies.add(deposit(account, 1));
    }
    for (var i = 0; i < 500; i++) {
      assertThat(await(replies.get(i))).isEqualTo(new Balance(i + 1, i + 1));
    }
  }

  @Test
  @DisplayName("using an entity type before it is started fails with an error that names init")
  void typeNotStarted() {
    assertThatThrownBy(() -> sharding.entityRefFor(Account.KEY, "a"))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("init");
  }

  @Test
  @DisplayName("a key with the name of a started type but another class of commands is rejected")
  void rejectsOtherCommandClass() throws Exception {
    start("Taken");
    assertThatThrownBy(
            () -> sharding.entityRefFor(EntityTypeKey.create(String.class, "Taken"), "a"))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
