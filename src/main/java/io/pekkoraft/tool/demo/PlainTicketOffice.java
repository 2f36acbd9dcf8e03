package io.pekkoraft.tool.demo;

import io.pekkoraft.tool.demo.SeatRules.Decision;
import io.pekkoraft.tool.demo.TicketOffice.Buy;
import io.pekkoraft.tool.demo.TicketOffice.Cancel;
import io.pekkoraft.tool.demo.TicketOffice.Command;
import io.pekkoraft.tool.demo.TicketOffice.Event;
import io.pekkoraft.tool.demo.TicketOffice.Reply;
import io.pekkoraft.tool.demo.TicketOffice.SeatCancelled;
import io.pekkoraft.tool.demo.TicketOffice.SeatSold;
import io.pekkoraft.tool.demo.TicketOffice.Show;
import io.pekkoraft.tool.demo.TicketOffice.View;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehaviorWithEnforcedReplies;
import org.apache.pekko.persistence.typed.javadsl.ReplyEffect;

/**
 * The entity that sells the seats of one show, written only against Pekko's API, for comparison
 * with {@link TicketOffice}. It is an event-sourced actor that Pekko Cluster Sharding runs on one
 * node. The configuration alone puts its events into the replicated journal.
 */
final class PlainTicketOffice
    extends EventSourcedBehaviorWithEnforcedReplies<Command, Event, Show> {
  static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "PlainShow");

  private PlainTicketOffice(String show) {
    super(PersistenceId.of(KEY.name(), show));
  }

  /** Lets Pekko Cluster Sharding place shows on this node. */
  static void start(ClusterSharding sharding) {
    sharding.init(Entity.of(KEY, context -> new PlainTicketOffice(context.getEntityId())));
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
        .onCommand(View.class, (show, view) -> Effect().reply(view.replyTo(), show))
        .build();
  }

  private ReplyEffect<Event, Show> effect(Decision decision, ActorRef<Reply> replyTo) {
    return Effect().persist(decision.events()).thenReply(replyTo, show -> decision.reply());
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
