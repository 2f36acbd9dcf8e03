package shop;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.admin.RaftEvent.ReceivingSnapshot;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.store.replica.StoreCache;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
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
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.http.javadsl.unmarshalling.Unmarshaller;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.stream.javadsl.StreamConverters;
import org.apache.pekko.util.ByteString;

/**
 * A variant of the sample shop that can store and project gigabytes of events in minutes on two
 * cores. One request addresses many products, and a delivery is a single write with one tagged
 * event for each delivered unit. The view holds the stock of each product. The setting {@code
 * shop.note-bytes} determines the size of an event.
 */
public final class BulkShop extends AllDirectives {
  private static final View<Long> STOCK = View.of("stock", Long.class);
  private static final String TAG = "deliveries";

  /** A product without tags, to which a test can write without changing a query or the view. */
  private static final String UNAUDITED = "unaudited";

  private static final int PAGE_EVENTS = 5000;

  private static final ObjectMapper JSON = new ObjectMapper();

  private final ActorSystem<?> system = ActorSystem.create(Behaviors.empty(), "shop");
  private final ClusterSharding sharding = ClusterSharding.get(system);
  private final int noteBytes = system.settings().config().getInt("shop.note-bytes");

  /** The events that the projection has handled in this process. */
  private final AtomicLong handled = new AtomicLong();

  private volatile int copiedPercent;
  private volatile CompletableFuture<Boolean> scrubPass = CompletableFuture.completedFuture(false);

  /**
   * The event for one delivered unit.
   *
   * @param note random bytes, which no compression shrinks
   * @param checksum of the note, the persistence id and the sequence number
   */
  public record Unit(byte[] note, long checksum) implements CborSerializable {
    static Unit random(String persistenceId, long sequenceNr, int noteBytes) {
      var note = ByteBuffer.allocate(noteBytes);
      var random = ThreadLocalRandom.current();
      while (note.remaining() >= Long.BYTES) {
        note.putLong(random.nextLong());
      }
      return new Unit(note.array(), checksumOf(persistenceId, sequenceNr, note.array()));
    }

    static long checksumOf(String persistenceId, long sequenceNr, byte[] note) {
      var checksum = new CRC32C();
      checksum.update((persistenceId + "#" + sequenceNr).getBytes(StandardCharsets.UTF_8));
      checksum.update(note);
      return checksum.getValue();
    }
  }

  /** An event as a query has read it, without its note. */
  public record ReadUnit(
      long offset, String product, long sequenceNr, long checksum, boolean intact) {
    static ReadUnit of(EventEnvelope envelope) {
      var unit = (Unit) envelope.event();
      var checksum = Unit.checksumOf(envelope.persistenceId(), envelope.sequenceNr(), unit.note());
      return new ReadUnit(
          ((Sequence) envelope.offset()).value(),
          PersistenceId.extractEntityId(envelope.persistenceId()),
          envelope.sequenceNr(),
          checksum,
          checksum == unit.checksum());
    }
  }

  public static void main(String[] args) {
    new BulkShop().start();
  }

  private void start() {
    watchCopies();
    sharding.init(
        Entity.of(Product.KEY, context -> new BulkProduct(context.getEntityId(), noteBytes)));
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
                path("first-write", () -> onSuccess(receive(UNAUDITED, 1), this::json)),
                path("view", () -> onSuccess(view(), this::json)),
                path(
                    PathMatchers.segment("events-after").slash(PathMatchers.longSegment()),
                    this::eventsAfter),
                path("handled", () -> json(handled.get())),
                path("scrub", () -> json(scrub())),
                path("copied-percent", () -> json(copiedPercent)),
                path("used-cache", () -> json(StoreCache.usedBytes(system))),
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

  /** The page is streamed, so that no timeout limits its size. */
  private Route eventsAfter(long offset) {
    var page =
        PersistenceQuery.get(system)
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
            .currentEventsByTag(TAG, Offset.sequence(offset))
            .take(PAGE_EVENTS)
            .map(envelope -> JSON.writeValueAsString(ReadUnit.of(envelope)))
            .intersperse("[", ",", "]")
            .grouped(100)
            .map(parts -> ByteString.fromString(String.join("", parts)));
    return complete(HttpEntities.createChunked(ContentTypes.APPLICATION_JSON, page));
  }

  /** Begins a pass without a throttle unless one runs. Returns whether one has checked all. */
  private boolean scrub() {
    if (scrubPass.isDone() && !scrubPass.join()) {
      var scrub = JournalNode.get(system).store().scrub().orElseThrow();
      scrubPass = scrub.runPass().toCompletableFuture();
    }
    return scrubPass.getNow(false);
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
        Behaviors.<ReceivingSnapshot>receiveMessage(event -> {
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
            EventSourcedProvider.<Unit>eventsByTag(system, RaftReadJournal.Identifier(), TAG),
            STOCK,
            (rows, envelope) -> {
              handled.incrementAndGet();
              rows.update(
                  PersistenceId.extractEntityId(envelope.persistenceId()), 0L, units -> units + 1);
            }));
  }

  private CompletionStage<Map<String, Long>> view() {
    return ViewReader.of(system, STOCK).stream(STOCK.byKey())
        .runWith(
            StreamConverters.javaCollector(
                () -> Collectors.toMap(ViewRow<Long>::key, ViewRow::value)),
            system);
  }

  private static final class BulkProduct
      extends EventSourcedBehavior<Product.Command, Unit, Product.Stock> {
    private final Product handlers;
    private final int noteBytes;

    BulkProduct(String id, int noteBytes) {
      super(PersistenceId.of(Product.KEY.name(), id));
      this.handlers = new Product(id);
      this.noteBytes = noteBytes;
    }

    @Override
    public Product.Stock emptyState() {
      return handlers.emptyState();
    }

    /** An empty delivery stops the product, so that the next one is answered from the store. */
    @Override
    public CommandHandler<Product.Command, Unit, Product.Stock> commandHandler() {
      return (stock, command) -> {
        var receive = (Product.Receive) command;
        var effect =
            receive.units() == 0
                ? Effect().stop()
                : Effect().persist(units(stock, receive.units()));
        return effect.thenReply(receive.replyTo(), StatusReply::success);
      };
    }

    private List<Unit> units(Product.Stock stock, int count) {
      return LongStream.rangeClosed(stock.units() + 1, stock.units() + count)
          .mapToObj(sequenceNr -> Unit.random(persistenceId().id(), sequenceNr, noteBytes))
          .toList();
    }

    @Override
    public EventHandler<Product.Stock, Unit> eventHandler() {
      return (stock, unit) -> new Product.Stock(stock.units() + 1);
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return handlers.retentionCriteria();
    }

    @Override
    public Set<String> tagsFor(Unit event) {
      return persistenceId().entityId().equals(UNAUDITED) ? Set.of() : Set.of(TAG);
    }
  }
}
