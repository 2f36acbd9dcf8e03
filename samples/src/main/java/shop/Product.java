package shop;

import io.pekkoraft.CborSerializable;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehaviorWithEnforcedReplies;
import org.apache.pekko.persistence.typed.javadsl.ReplyEffect;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

/** The stock of one product. It never sells more units than it has received. */
public final class Product
    extends EventSourcedBehaviorWithEnforcedReplies<Product.Command, Product.Event, Product.Stock> {
  public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Product");

  public sealed interface Command extends CborSerializable {}

  public record Receive(int units, String note, ActorRef<StatusReply<Stock>> replyTo)
      implements Command {}

  public record Sell(int units, ActorRef<StatusReply<Stock>> replyTo) implements Command {}

  public record Get(ActorRef<StatusReply<Stock>> replyTo) implements Command {}

  public sealed interface Event extends CborSerializable {}

  public record Received(int units, String note) implements Event {}

  public record Sold(int units) implements Event {}

  public record Stock(long units) implements CborSerializable {}

  public Product(String id) {
    super(PersistenceId.of(KEY.name(), id));
  }

  @Override
  public Stock emptyState() {
    return new Stock(0);
  }

  @Override
  public CommandHandlerWithReply<Command, Event, Stock> commandHandler() {
    return newCommandHandlerWithReplyBuilder()
        .forAnyState()
        .onCommand(Receive.class, this::receive)
        .onCommand(Sell.class, this::sell)
        .onCommand(
            Get.class, (stock, get) -> Effect().reply(get.replyTo(), StatusReply.success(stock)))
        .build();
  }

  private ReplyEffect<Event, Stock> receive(Stock stock, Receive receive) {
    return Effect()
        .persist(new Received(receive.units(), receive.note()))
        .thenReply(receive.replyTo(), StatusReply::success);
  }

  private ReplyEffect<Event, Stock> sell(Stock stock, Sell sell) {
    if (sell.units() > stock.units()) {
      return Effect().reply(sell.replyTo(), StatusReply.error("Only " + stock.units() + " left"));
    }
    return Effect().persist(new Sold(sell.units())).thenReply(sell.replyTo(), StatusReply::success);
  }

  @Override
  public EventHandler<Stock, Event> eventHandler() {
    return newEventHandlerBuilder()
        .forAnyState()
        .onEvent(Received.class, (stock, received) -> new Stock(stock.units() + received.units()))
        .onEvent(Sold.class, (stock, sold) -> new Stock(stock.units() - sold.units()))
        .build();
  }

  /** Snapshots keep the replay short. The events are kept. */
  @Override
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.snapshotEvery(100, 2);
  }
}
