package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.testkit.javadsl.ProjectionTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs the projection in Projection's test kit, on a temporary store and without a cluster. */
class SalesTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
              """
              include classpath("pekko-raft-persistence")
              include classpath("pekko-raft-test")
              """));

  @AfterEach
  void stop() {
    ActorTestKit.shutdown(kit.system(), PATIENCE);
  }

  @Test
  void addsTheSalesOfAProductAndIgnoresItsDeliveries() {
    var tea = kit.spawn(new Product("tea"));
    tea.tell(new Product.Receive(10, "", kit.system().ignoreRef()));
    tea.tell(new Product.Sell(3, kit.system().ignoreRef()));
    tea.tell(new Product.Sell(2, kit.system().ignoreRef()));
    var sales = new Sales(kit.system());

    ProjectionTestKit.create(kit.system())
        .run(
            sales.projection(ProjectionId.of(Sales.SALES.name(), "all"), 0, 1023),
            PATIENCE,
            () ->
                assertEquals(
                    List.of(new Sales.Total("tea", 5)),
                    sales.bestsellers(1).toCompletableFuture().join()));
    var days = sales.days("tea").toCompletableFuture().join();
    assertEquals(5, days.values().stream().mapToLong(Long::longValue).sum());
  }
}
