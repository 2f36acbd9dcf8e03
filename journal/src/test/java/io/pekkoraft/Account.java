package io.pekkoraft;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityRef;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;

/**
 * An entity for tests, written as applications write theirs: an {@code EventSourcedBehavior} with
 * tagged events, for Pekko's Cluster Sharding. Each event contains the number of earlier changes,
 * so the event handler detects an event that is missing, repeated or decided on an old state.
 */
public final class Account
    extends EventSourcedBehavior<Account.Command, Account.Changed, Account.Balance> {
  public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Account");
  public static final String TAG = "accounts";

  public sealed interface Command extends CborSerializable {}

  public record Deposit(long amount, ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  public record Get(ActorRef<StatusReply<Balance>> replyTo) implements Command {}

  public record Changed(long delta, long earlierChanges) implements CborSerializable {}

  public record Balance(long amount, long changes) implements CborSerializable {}

  public Account(String id) {
    super(PersistenceId.of(KEY.name(), id));
  }

  /** Starts the shard region of the accounts on a node. */
  public static void init(ActorSystem<?> system) {
    ClusterSharding.get(system).init(Entity.of(KEY, context -> new Account(context.getEntityId())));
  }

  public static EntityRef<Command> ref(ActorSystem<?> system, String id) {
    return ClusterSharding.get(system).entityRefFor(KEY, id);
  }

  /** Deposits 1 through Cluster Sharding, without a retry. */
  public static CompletionStage<Balance> deposit(
      ActorSystem<?> system, String id, Duration timeout) {
    return ref(system, id).askWithStatus(replyTo -> new Deposit(1, replyTo), timeout);
  }

  @Override
  public Balance emptyState() {
    return new Balance(0, 0);
  }

  @Override
  public CommandHandler<Command, Changed, Balance> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(
            Deposit.class,
            (balance, deposit) ->
                Effect()
                    .persist(new Changed(deposit.amount(), balance.changes()))
                    .thenReply(deposit.replyTo(), StatusReply::success))
        .onCommand(
            Get.class,
            (balance, get) -> Effect().reply(get.replyTo(), StatusReply.success(balance)))
        .build();
  }

  @Override
  public EventHandler<Balance, Changed> eventHandler() {
    return (balance, changed) -> {
      if (changed.earlierChanges() != balance.changes()) {
        throw new AssertionError(
            "The event was decided on another state: " + changed + ", " + balance);
      }
      return new Balance(balance.amount() + changed.delta(), balance.changes() + 1);
    };
  }

  @Override
  public Set<String> tagsFor(Changed event) {
    return Set.of(TAG);
  }
}
