package shop;

import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.ServerBinding;

/** A node of the shop. All nodes run this program. */
public final class Shop {
  private Shop() {}

  public static void main(String[] args) {
    var system = ActorSystem.create(Behaviors.empty(), "shop");
    try {
      var binding = start(system).toCompletableFuture().join();
      system.log().info("The shop listens on {}.", binding.localAddress());
    } catch (RuntimeException e) {
      system.log().error("The shop can't start.", e);
      System.exit(1);
    }
  }

  /** Completes when the node serves requests. */
  static CompletionStage<ServerBinding> start(ActorSystem<?> system) {
    var sharding = RaftSharding.get(system);
    return sharding
        .init(Entity.of(Product.KEY, context -> new Product()))
        .thenCompose(
            started -> {
              var sales = new Sales(system);
              ClusterSingleton.get(system).init(SingletonActor.of(sales.projection(), "sales"));
              return Http.get(system)
                  .newServerAt("127.0.0.1", system.settings().config().getInt("shop.port"))
                  .bind(new Routes(sharding, sales).all());
            });
  }
}
