package shop;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.admin.RaftEvent.ReceivingSnapshot;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.lang.management.ManagementFactory;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.http.javadsl.unmarshalling.Unmarshaller;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.javadsl.StreamConverters;

/**
 * The shop, changed so that two cores store and project millions of events in minutes: a request
 * reaches many products, and a delivery is one write with a tagged event for each unit. The view
 * has the stock of each product.
 */
public final class BulkShop extends AllDirectives {
  private static final View<Long> STOCK = View.of("stock", Long.class);
  private static final String TAG = "deliveries";

  /** A note has 100 characters. */
  private static final int NOTE_RANDOM_BYTES = 75;

  private static final ObjectMapper JSON = new ObjectMapper();

  private final ActorSystem<?> system = ActorSystem.create(Behaviors.empty(), "shop");
  private final ClusterSharding sharding = ClusterSharding.get(system);
  private volatile int copiedPercent;

  public static void main(String[] args) {
    new BulkShop().start();
  }

  private void start() {
    watchCopies();
    sharding.init(Entity.of(Product.KEY, context -> new BulkProduct(context.getEntityId())));
    ClusterSingleton.get(system)
        .init(
            SingletonActor.of(projection(), STOCK.name())
                .withStopMessage(ProjectionBehavior.stopMessage()));
    var config = system.settings().config();
    Http.get(system)
        .newServerAt(config.getString("shop.host"), config.getInt("shop.port"))
        .bind(
            concat(
                path(
                    PathMatchers.segment("products").slash("probe"),
                    () -> onSuccess(receive("probe", 0), this::json)),
                path(
                    PathMatchers.segment("receive").slash(PathMatchers.integerSegment()),
                    this::receiveAll),
                path("view", () -> onSuccess(view(), this::json)),
                path("copied-percent", () -> json(copiedPercent)),
                path("live-heap", () -> json(liveHeap()))));
  }

  /** The body names the products. The reply has the stock of each, or -1 if it has not answered. */
  private Route receiveAll(int units) {
    return entity(
        Unmarshaller.entityToString(),
        ids -> {
          var stocks =
              Stream.of(ids.split(" "))
                  .map(id -> receive(id, units).exceptionally(failure -> -1L).toCompletableFuture())
                  .toList();
          return onSuccess(
              CompletableFuture.allOf(stocks.toArray(CompletableFuture[]::new))
                  .thenApply(done -> stocks.stream().map(CompletableFuture::join).toList()),
              this::json);
        });
  }

  private CompletionStage<Long> receive(String id, int units) {
    return sharding
        .entityRefFor(Product.KEY, id)
        .<Product.Stock>askWithStatus(
            replyTo -> new Product.Receive(units, "", replyTo), Shop.TIMEOUT)
        .thenApply(Product.Stock::units);
  }

  private Route json(Object value) {
    return complete(JSON.valueToTree(value).toString());
  }

  private static long liveHeap() {
    System.gc();
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getCollectionUsage() != null)
        .mapToLong(pool -> pool.getCollectionUsage().getUsed())
        .sum();
  }

  private void watchCopies() {
    var listener =
        Behaviors.<ReceivingSnapshot>receiveMessage(
            event -> {
              if (event.group().equals(RaftStore.groupName(0))) {
                system.log().info("This node {}.", event.description());
                copiedPercent = event.percent();
              }
              return Behaviors.same();
            });
    system
        .eventStream()
        .tell(
            new EventStream.Subscribe<>(
                ReceivingSnapshot.class, system.systemActorOf(listener, "copies", Props.empty())));
  }

  private Behavior<ProjectionBehavior.Command> projection() {
    return ProjectionBehavior.create(
        RaftProjection.exactlyOnce(
            ProjectionId.of(STOCK.name(), TAG),
            EventSourcedProvider.<Product.Received>eventsByTag(
                system, RaftReadJournal.Identifier(), TAG),
            STOCK,
            (rows, envelope) ->
                rows.update(
                    PersistenceId.extractEntityId(envelope.persistenceId()),
                    0L,
                    units -> units + envelope.event().units())));
  }

  private CompletionStage<Map<String, Long>> view() {
    return ViewReader.of(system, STOCK).stream(STOCK.byKey())
        .runWith(
            StreamConverters.javaCollector(
                () -> Collectors.toMap(ViewRow<Long>::key, ViewRow::value)),
            system);
  }

  private static final class BulkProduct
      extends EventSourcedBehavior<Product.Command, Product.Event, Product.Stock> {
    private final Product handlers;

    BulkProduct(String id) {
      super(PersistenceId.of(Product.KEY.name(), id));
      this.handlers = new Product(id);
    }

    @Override
    public Product.Stock emptyState() {
      return handlers.emptyState();
    }

    /** An empty delivery stops the product, so that the next one is answered from the store. */
    @Override
    public CommandHandler<Product.Command, Product.Event, Product.Stock> commandHandler() {
      return (stock, command) -> {
        var receive = (Product.Receive) command;
        var effect =
            receive.units() == 0
                ? Effect().stop()
                : Effect()
                    .persist(Stream.generate(BulkProduct::unit).limit(receive.units()).toList());
        return effect.thenReply(receive.replyTo(), StatusReply::success);
      };
    }

    private static Product.Event unit() {
      var note = new byte[NOTE_RANDOM_BYTES];
      ThreadLocalRandom.current().nextBytes(note);
      return new Product.Received(1, Base64.getEncoder().encodeToString(note));
    }

    @Override
    public EventHandler<Product.Stock, Product.Event> eventHandler() {
      return handlers.eventHandler();
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return handlers.retentionCriteria();
    }

    @Override
    public Set<String> tagsFor(Product.Event event) {
      return Set.of(TAG);
    }
  }
}
