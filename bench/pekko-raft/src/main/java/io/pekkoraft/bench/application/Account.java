package io.pekkoraft.bench.application;

import io.pekkoraft.CborSerializable;
import java.util.Base64;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehaviorWithEnforcedReplies;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

/** One account. Unless it has a retention, it keeps every event and saves no snapshots. */
public final class Account {
  static final String TYPE = "Account";
  static final String TAG = "deposits";

  private Account() {}

  static PersistenceId persistenceIdOf(String id) {
    return PersistenceId.of(TYPE, id);
  }

  /** Has 100 characters. */
  static String randomMemo() {
    var bytes = new byte[75];
    ThreadLocalRandom.current().nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  /** Begins with {@link System#nanoTime}, which on Linux is one clock for all processes. */
  static String timedMemo() {
    var time = System.nanoTime() + " ";
    return time + randomMemo().substring(time.length());
  }

  static long nanoTimeOf(String timedMemo) {
    return Long.parseLong(timedMemo.substring(0, timedMemo.indexOf(' ')));
  }

  public sealed interface Command extends CborSerializable {}

  public record Deposit(long cents, String memo, boolean tagged, ActorRef<Balance> replyTo)
      implements Command {}

  /** One write of many tagged deposits of a cent, which fills a store quickly. */
  public record Fill(int deposits, ActorRef<Balance> replyTo) implements Command {}

  public record Get(ActorRef<Balance> replyTo) implements Command {}

  public record Deposited(long cents, String memo, boolean tagged) implements CborSerializable {
    Set<String> tags() {
      return tagged ? Set.of(TAG) : Set.of();
    }
  }

  public record Balance(long cents, String lastMemo) implements CborSerializable {
    Balance after(Deposited event) {
      return new Balance(cents + event.cents(), event.memo());
    }
  }

  static final class EventSourced
      extends EventSourcedBehaviorWithEnforcedReplies<Command, Deposited, Balance> {
    private final boolean hasRetention;

    EventSourced(String id) {
      super(persistenceIdOf(id));
      this.hasRetention = Load.Accounts.WITH_RETENTION.contains(id);
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return hasRetention
          ? RetentionCriteria.snapshotEvery(10, 1).withDeleteEventsOnSnapshot()
          : RetentionCriteria.disabled();
    }

    @Override
    public Balance emptyState() {
      return new Balance(0, "");
    }

    @Override
    public CommandHandlerWithReply<Command, Deposited, Balance> commandHandler() {
      return newCommandHandlerWithReplyBuilder()
          .forAnyState()
          .onCommand(
              Deposit.class,
              (balance, deposit) ->
                  Effect()
                      .persist(new Deposited(deposit.cents(), deposit.memo(), deposit.tagged()))
                      .thenReply(deposit.replyTo(), after -> after))
          .onCommand(
              Fill.class,
              (balance, fill) ->
                  Effect()
                      .persist(
                          Stream.generate(() -> new Deposited(1, randomMemo(), true))
                              .limit(fill.deposits())
                              .toList())
                      .thenReply(fill.replyTo(), after -> after))
          .onCommand(Get.class, (balance, get) -> Effect().reply(get.replyTo(), balance))
          .build();
    }

    @Override
    public EventHandler<Balance, Deposited> eventHandler() {
      return newEventHandlerBuilder()
          .forAnyState()
          .onEvent(Deposited.class, (balance, event) -> balance.after(event))
          .build();
    }

    @Override
    public Set<String> tagsFor(Deposited event) {
      return event.tags();
    }
  }
}
