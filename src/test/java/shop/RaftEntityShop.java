package shop;

import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;

/** The shop, with the handlers of {@link Product} in a {@link RaftEntity}. */
public final class RaftEntityShop {
  private RaftEntityShop() {}

  public static void main(String[] args) {
    var system = ActorSystem.create(Behaviors.empty(), "shop");
    var key = EntityTypeKey.create(Product.Command.class, Product.KEY.name());
    var sharding = RaftSharding.get(system);
    sharding.init(Entity.of(key, context -> new RaftProduct()));
    Shop.serve(
        system,
        (id, command) -> sharding.entityRefFor(key, id).askWithStatus(command, Shop.TIMEOUT));
  }

  private static final class RaftProduct
      extends RaftEntity<Product.Command, Product.Event, Product.Stock> {
    private final Product handlers = new Product("any");

    @Override
    public Product.Stock emptyState() {
      return handlers.emptyState();
    }

    @Override
    public CommandHandler<Product.Command, Product.Event, Product.Stock> commandHandler() {
      return handlers.commandHandler();
    }

    @Override
    public EventHandler<Product.Stock, Product.Event> eventHandler() {
      return handlers.eventHandler();
    }
  }
}
