package io.pekkoraft.tool.demo;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Effect;
import io.pekkoraft.tool.demo.SeatRules.Decision;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehaviorWithEnforcedReplies;
import org.apache.pekko.persistence.typed.javadsl.ReplyEffect;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

/**
 * The entity of the ticket office demo that sells the seats of one show, A1 to J10. A sold seat can
 * be sold again only after its sale has been cancelled. All commands are idempotent.
 *
 * <p>The entity is an ordinary event-sourced actor on Pekko Cluster Sharding. Only the
 * configuration determines that its events are stored in the replicated journal.
 */
public final class TicketOffice
    extends EventSourcedBehaviorWithEnforcedReplies<
        TicketOffice.Command, TicketOffice.Event, TicketOffice.Show> {
  public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Show");

  private static final Pattern SEAT = Pattern.compile("[A-J]([1-9]|10)");

  /** A command to a show. */
  public sealed interface Command extends CborSerializable {}

  /** Sells a seat to {@code customer}, unless the seat has been sold to another customer. */
  public record Buy(String seat, String customer, ActorRef<Reply> replyTo) implements Command {}

  /** Frees a seat, if it was sold to {@code customer}. */
  public record Cancel(String seat, String customer, ActorRef<Reply> replyTo) implements Command {}

  /** Reads the state of the show. */
  public record GetShow(ActorRef<Show> replyTo) implements Command {}

  /** The reply to {@link Buy} or {@link Cancel}. */
  public sealed interface Reply extends CborSerializable {}

  /**
   * The reply that confirms that the seat is sold to the requesting customer, either by this
   * command or by an earlier command.
   */
  public record Sold(String seat, String customer) implements Reply {}

  /** The reply to {@link Cancel} that confirms that the seat is now free. */
  public record Free(String seat) implements Reply {}

  /**
   * The reply that rejects a command because the seat is sold to another customer. Nothing was
   * changed.
   *
   * @param customer the customer who holds the seat
   */
  public record Taken(String seat, String customer) implements Reply {}

  /** An event of a show. */
  public sealed interface Event extends CborSerializable {}

  /** A seat was sold. */
  public record SeatSold(String seat, String customer) implements Event {}

  /** The sale of a seat was cancelled, so the seat is free again. */
  public record SeatCancelled(String seat) implements Event {}

  /**
   * The state of a show.
   *
   * @param taken a map from each sold seat to the customer who bought it
   */
  public record Show(Map<String, String> taken) implements CborSerializable {
    public Show {
      taken = Map.copyOf(taken);
    }
  }

  private TicketOffice(String show) {
    super(PersistenceId.of(KEY.name(), show));
  }

  /** Creates the entity of the show with this name. */
  public static Behavior<Command> create(String show) {
    return new TicketOffice(show);
  }

  /**
   * Returns the entity definition to pass to {@code ClusterSharding.init}. The entity id is the
   * name of the show.
   */
  public static Entity<Command, ShardingEnvelope<Command>> entity() {
    return Entity.of(KEY, context -> create(context.getEntityId()));
  }

  /** Returns true if {@code seat} is one of A1 to J10. */
  static boolean isSeat(String seat) {
    return SEAT.matcher(seat).matches();
  }

  @Override
  public Show emptyState() {
    return SeatRules.EMPTY;
  }

  @Override
  public CommandHandlerWithReply<Command, Event, Show> commandHandler() {
    return newCommandHandlerWithReplyBuilder()
        .forAnyState()
        .onCommand(Buy.class, (show, buy) -> effect(SeatRules.buy(show, buy), buy.replyTo()))
        .onCommand(
            Cancel.class,
            (show, cancel) -> effect(SeatRules.cancel(show, cancel), cancel.replyTo()))
        .onCommand(GetShow.class, (show, get) -> Effect().reply(get.replyTo(), show))
        .build();
  }

  private ReplyEffect<Event, Show> effect(Decision decision, ActorRef<Reply> replyTo) {
    return Effect().persist(decision.events()).thenReply(replyTo, show -> decision.reply());
  }

  /**
   * Saves snapshots periodically, to keep the entity's recovery after a failover short. No events
   * are deleted.
   */
  @Override
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.snapshotEvery(/* numberOfEvents= */ 200, /* keepNSnapshots= */ 1);
  }

  @Override
  public EventHandler<Show, Event> eventHandler() {
    return newEventHandlerBuilder()
        .forAnyState()
        .onEvent(SeatSold.class, SeatRules::onSold)
        .onEvent(SeatCancelled.class, SeatRules::onCancelled)
        .build();
  }
}
