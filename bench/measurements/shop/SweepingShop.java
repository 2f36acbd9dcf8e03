package shop;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.ShardRegion.CurrentShardRegionState;
import org.apache.pekko.cluster.sharding.typed.GetShardRegionState;
import org.apache.pekko.cluster.sharding.typed.HashCodeMessageExtractor;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.pattern.StatusReply;

/**
 * The shop's products on any journal, with a client in the node. {@code POST /sweep} reads and then
 * changes each product, and {@code GET /sweep} tells how far that has come.
 */
public final class SweepingShop extends AllDirectives {
  private static final int PRODUCTS = 1000;
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(250);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final ActorSystem<?> system = ActorSystem.create(Behaviors.empty(), "shop");
  private final ClusterSharding sharding = ClusterSharding.get(system);
  private volatile Sweep sweep = new Sweep();

  public static void main(String[] args) {
    new SweepingShop().start();
  }

  private void start() {
    sharding.init(Entity.of(Product.KEY, context -> new Product(context.getEntityId())));
    var config = system.settings().config();
    Http.get(system)
        .newServerAt(config.getString("shop.host"), config.getInt("shop.port"))
        .bind(
            concat(
                path("node", () -> onSuccess(this::describeNode, this::json)),
                path(
                    "sweep",
                    () -> concat(post(this::startSweep), get(() -> json(sweep.progress()))))));
  }

  private Route startSweep() {
    sweep = new Sweep();
    sweep.start();
    return json(sweep.progress());
  }

  private CompletionStage<Map<String, Integer>> describeNode() {
    return AskPattern.ask(
            sharding.shardState(),
            (ActorRef<CurrentShardRegionState> replyTo) ->
                new GetShardRegionState(Product.KEY, replyTo),
            Shop.TIMEOUT,
            system.scheduler())
        .thenApply(
            region ->
                Map.of(
                    "upNumber", Cluster.get(system).selfMember().upNumber(),
                    "shards", region.getShards().size()));
  }

  private Route json(Object value) {
    return complete(JSON.valueToTree(value).toString());
  }

  private final class Sweep {
    private final AtomicInteger unwritten = new AtomicInteger(PRODUCTS);
    private final AtomicLong lastRead = new AtomicLong();
    private final AtomicLong lastWrite = new AtomicLong();

    /** One product of each shard finds out when the shard is back, so that no backlog builds up. */
    void start() {
      var shards = system.settings().config().getInt("pekko.cluster.sharding.number-of-shards");
      IntStream.range(0, PRODUCTS)
          .mapToObj(i -> "product-" + i)
          .collect(Collectors.groupingBy(new HashCodeMessageExtractor<>(shards)::shardId))
          .values()
          .forEach(
              ids ->
                  ask(ids.get(0), Product.Get::new, PROBE_INTERVAL)
                      .thenRun(() -> ids.forEach(this::readAndWrite)));
    }

    private void readAndWrite(String id) {
      ask(id, Product.Get::new, Shop.TIMEOUT)
          .thenRun(() -> lastRead.accumulateAndGet(System.currentTimeMillis(), Math::max))
          .thenCompose(
              read -> ask(id, replyTo -> new Product.Receive(1, "", replyTo), Shop.TIMEOUT))
          .thenRun(() -> lastWrite.accumulateAndGet(System.currentTimeMillis(), Math::max))
          .thenRun(unwritten::decrementAndGet);
    }

    /** Repeats a command, because one that goes to a dead node is lost. Any answer counts. */
    private CompletionStage<Product.Stock> ask(
        String id,
        Function<ActorRef<StatusReply<Product.Stock>>, Product.Command> command,
        Duration interval) {
      var answer = new CompletableFuture<Product.Stock>();
      var product = sharding.entityRefFor(Product.KEY, id);
      Runnable attempt =
          () ->
              product
                  .<Product.Stock>askWithStatus(command::apply, Shop.TIMEOUT)
                  .thenAccept(answer::complete);
      attempt.run();
      var timer =
          system
              .scheduler()
              .scheduleWithFixedDelay(interval, interval, attempt, system.executionContext());
      return answer.whenComplete((stock, failure) -> timer.cancel());
    }

    Map<String, Object> progress() {
      return Map.of(
          "remaining", unwritten.get(), "lastRead", lastRead.get(), "lastWrite", lastWrite.get());
    }
  }
}
