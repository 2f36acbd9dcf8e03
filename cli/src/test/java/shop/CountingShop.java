package shop;

import static shop.Shop.TIMEOUT;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Notification;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.StateMachine;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Runs the sample shop together with counters in a plain group and in a machine group. The test of
 * the upgrade compiles this file against release 0.4.0, so it must use only that release's API.
 *
 * <p>On {@code shop.counter-port}, the path {@code /GROUP/REQUEST/KEY} sends a {@link Request}, and
 * {@code /journal/ID} delivers a unit to a product that runs on this node.
 */
public final class CountingShop {
  public static final String PLAIN = "plain";
  public static final String PLACED = "placed";

  /** Each request is sent this many times at once, so that the library can batch them. */
  public static final int BURST = 8;

  /** The status of a failure that no restart or election explains. */
  public static final int BROKEN = 500;

  /** The ways to reach a counter. Each write adds 1, and returns the new count. */
  public enum Request {
    COMMAND,
    SESSION_COMMAND,
    /** Returns the counts that a subscription receives. */
    WATCHED_COMMAND,
    READ,
    FOLLOWER_READ,
    READ_AT_INDEX,
    SESSION_READ;

    public boolean isWrite() {
      return this == COMMAND || this == SESSION_COMMAND || this == WATCHED_COMMAND;
    }
  }

  record Counts(Map<String, Long> byKey) implements CborSerializable {
    long of(String key) {
      return byKey.getOrDefault(key, 0L);
    }
  }

  record Increment(String key) implements Command<Long>, CborSerializable {}

  record Get(String key) implements Query<Long>, CborSerializable {}

  record Counted(String key, long count) implements CborSerializable {}

  static final class Counters extends StateMachine<Counts> {
    @Override
    public Counts emptyState() {
      return new Counts(Map.of());
    }

    @Override
    public CommandHandler<Counts> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Increment.class,
              (counts, increment) -> {
                var next = new HashMap<>(counts.byKey());
                var count = next.merge(increment.key(), 1L, Long::sum);
                return Effect()
                    .persist(new Counts(Map.copyOf(next)))
                    .thenPublish(new Counted(increment.key(), count))
                    .thenReply(count);
              })
          .build();
    }

    @Override
    public QueryHandler<Counts> queryHandler() {
      return newQueryHandlerBuilder()
          .onQuery(Get.class, (counts, get) -> counts.of(get.key()))
          .build();
    }
  }

  private final ActorSystem<?> system;
  private final Map<String, RaftGroup> groups;
  private final Map<String, RaftClient> clients = new HashMap<>();

  private CountingShop(ActorSystem<?> system) {
    var config = system.settings().config();
    var self = PeerId.of(config.getString("pekko-raft.placement.node-name"));
    var nodes = new HashMap<PeerId, Address>();
    for (var name : config.getObject("shop.peers").keySet()) {
      nodes.put(
          PeerId.of(name), AddressFromURIString.parse(config.getString("shop.peers." + name)));
    }
    this.system = system;
    this.groups =
        Map.of(
            PLAIN,
            RaftGroup.spawn(system, PLAIN, self, nodes, Counters::new, RaftSettings.create(system)),
            PLACED,
            ClusterRaft.get(system).init(PLACED, Counters::new));
    groups.forEach((name, group) -> clients.put(name, RaftClient.start(group)));
  }

  public static void main(String[] args) {
    var system = ActorSystem.create(Behaviors.empty(), "shop");
    try {
      var config = system.settings().config();
      Http.get(system)
          .newServerAt(config.getString("shop.host"), config.getInt("shop.counter-port"))
          .bind(new CountingShop(system)::serve)
          .toCompletableFuture()
          .join();
      Shop.start(system).toCompletableFuture().join();
    } catch (RuntimeException e) {
      system.log().error("The shop can't start.", e);
      System.exit(1);
    }
  }

  private CompletionStage<HttpResponse> serve(HttpRequest request) {
    request.discardEntityBytes(system);
    var path = request.getUri().path().substring(1).split("/", -1);
    CompletionStage<?> result =
        path[0].equals("journal")
            ? deliver(path[1])
            : send(groups.get(path[0]), clients.get(path[0]), Request.valueOf(path[1]), path[2]);
    return result
        .thenApply(value -> HttpResponse.create().withEntity(value.toString()))
        .exceptionally(CountingShop::failure);
  }

  private static HttpResponse failure(Throwable failure) {
    var cause = failure instanceof CompletionException ? failure.getCause() : failure;
    var isBroken =
        cause instanceof RaftException.CommandRefused
            || cause instanceof RaftException.CommandFailed
            || cause instanceof RaftException.ResultLost;
    return HttpResponse.create().withStatus(isBroken ? BROKEN : 503).withEntity(cause.toString());
  }

  private CompletionStage<List<Long>> send(
      RaftGroup group, RaftClient client, Request request, String key) {
    var get = new Get(key);
    return switch (request) {
      // Only a session keeps the order of commands.
      case COMMAND ->
          burst(() -> group.propose(new Increment(key)))
              .thenApply(counts -> counts.stream().sorted().toList());
      case SESSION_COMMAND -> burst(() -> client.propose(new Increment(key)));
      case WATCHED_COMMAND -> watch(group, key);
      case READ -> burst(() -> group.read(get));
      case FOLLOWER_READ -> burst(() -> group.read(get, ReadConsistency.follower()));
      case READ_AT_INDEX ->
          group
              .readWithIndex(get)
              .thenCompose(
                  seen -> burst(() -> group.read(get, ReadConsistency.atLeast(seen.index()))));
      case SESSION_READ ->
          client
              .read(get)
              .thenCompose(seen -> burst(() -> client.read(get, ReadConsistency.session())));
    };
  }

  private CompletionStage<List<Long>> watch(RaftGroup group, String key) {
    return group
        .readWithIndex(new Get(key))
        .thenCompose(before -> {
          CompletionStage<List<Long>> published =
              group
                  .subscribe(Counted.class, before.index())
                  .mapConcat(Notification::values)
                  .filter(counted -> counted.key().equals(key))
                  .map(Counted::count)
                  .take(BURST)
                  .completionTimeout(TIMEOUT)
                  .runWith(Sink.seq(), system);
          return burst(() -> group.propose(new Increment(key))).thenCompose(done -> published);
        })
        .thenApply(List::copyOf);
  }

  private static CompletionStage<List<Long>> burst(Supplier<CompletionStage<Long>> request) {
    var results =
        Stream.generate(request).limit(BURST).map(CompletionStage::toCompletableFuture).toList();
    return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
  }

  /**
   * Recovers a product, persists a delivery, and returns the stock. Cluster Sharding is bypassed,
   * because it would choose the node from which the journal's requests come.
   */
  private CompletionStage<Long> deliver(String id) {
    var product = system.systemActorOf(new Product(id), "p-" + UUID.randomUUID(), Props.empty());
    return AskPattern.<Product.Command, Product.Stock>askWithStatus(
            product, replyTo -> new Product.Receive(1, "", replyTo), TIMEOUT, system.scheduler())
        .whenComplete(
            (stock, failure) -> Adapter.toClassic(product).tell(PoisonPill.getInstance(), null))
        .thenApply(Product.Stock::units);
  }
}
