package shop;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;

/**
 * The units sold of each product. A cluster singleton runs the projection, and answers from its
 * table. The table and the offset change in one transaction, so the view is exact on any node: with
 * an empty database, the projection begins at the first event.
 */
final class Sales {
  record Get(ActorRef<Report> replyTo) implements CborSerializable {}

  record Report(Map<String, Long> sold) implements CborSerializable {}

  private final ActorSystem<?> system;
  private final ActorRef<Get> singleton;

  Sales(ActorSystem<?> system) {
    this.system = system;
    var restart =
        SupervisorStrategy.restartWithBackoff(Duration.ofSeconds(1), Duration.ofSeconds(30), 0.2);
    var view = Behaviors.supervise(Behaviors.setup(Sales::view)).onFailure(restart);
    singleton =
        ClusterSingleton.get(system)
            .init(SingletonActor.of(view, "sales").withProps(DispatcherSelector.blocking()));
  }

  /** Reads the view, from any node. It lacks the sales that the projection has not reached. */
  CompletionStage<Map<String, Long>> sold() {
    return AskPattern.ask(singleton, Get::new, Shop.TIMEOUT, system.scheduler())
        .thenApply(Report::sold);
  }

  private static Behavior<Get> view(ActorContext<Get> context) throws SQLException {
    var system = context.getSystem();
    var url = system.settings().config().getString("shop.database");
    var readJournal = system.settings().config().getString("shop.read-journal");
    SalesTable.create(url);
    JdbcProjection.createTablesIfNotExists(() -> Transaction.begin(url), system)
        .toCompletableFuture()
        .join();

    var projection =
        JdbcProjection.exactlyOnce(
            ProjectionId.of("sales", "0-1023"),
            EventSourcedProvider.<Product.Event>eventsBySlices(
                system, readJournal, Product.KEY.name(), 0, 1023),
            () -> Transaction.begin(url),
            SalesTable::new,
            system);
    context.spawn(ProjectionBehavior.create(projection), "projection");

    return Behaviors.receiveMessage(
        get -> {
          get.replyTo().tell(new Report(SalesTable.read(url)));
          return Behaviors.same();
        });
  }
}
