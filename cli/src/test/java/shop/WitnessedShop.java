package shop;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.pekkoraft.internal.projection.view.LocalInstances;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Runs the sample shop with an additional cluster singleton, so that a test can detect whether two
 * instances of a singleton run at the same time. The singleton repeatedly appends its node's number
 * and its own id to the file named by the setting {@code shop.witness}, so overlapping instances
 * produce interleaved lines. Each node also appends its number to the file named by {@code
 * shop.projection-witness} whenever its projection instances have committed events.
 */
public final class WitnessedShop {
  private WitnessedShop() {}

  public static void main(String[] args) {
    var system = ActorSystem.create(Behaviors.empty(), "shop");
    var config = system.settings().config();
    var witness = witness(Path.of(config.getString("shop.witness")), config.getInt("NODE"));
    ClusterSingleton.get(system).init(SingletonActor.of(witness, "witness"));
    Shop.start(system);
    witnessCommits(
        system, Path.of(config.getString("shop.projection-witness")), config.getInt("NODE"));
  }

  private static void witnessCommits(ActorSystem<?> system, Path file, int node) {
    Source.tick(Duration.ZERO, Duration.ofMillis(100), LocalInstances.get(system))
        .map(instances ->
            instances.reports().stream().mapToLong(LocalInstances.Report::committed).sum())
        .sliding(2, 1)
        .filter(committed -> committed.get(1) > committed.get(0))
        .runForeach(committed -> Files.writeString(file, node + "\n", CREATE, APPEND), system);
  }

  private static Behavior<String> witness(Path file, int node) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay(
          node + " " + UUID.randomUUID() + "\n", Duration.ZERO, Duration.ofMillis(20));
      return Behaviors.receiveMessage(line -> {
        Files.writeString(file, line, CREATE, APPEND);
        return Behaviors.same();
      });
    });
  }
}
