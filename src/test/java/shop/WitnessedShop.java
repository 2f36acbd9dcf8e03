package shop;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;

/**
 * The shop with one more singleton, which keeps appending its node's number and its own id to the
 * file {@code shop.witness}. The lines of two instances that run at once are interleaved.
 */
public final class WitnessedShop {
  private WitnessedShop() {}

  public static void main(String[] args) {
    var system = ActorSystem.create(Behaviors.empty(), "shop");
    var config = system.settings().config();
    var witness = witness(Path.of(config.getString("shop.witness")), config.getInt("NODE"));
    ClusterSingleton.get(system).init(SingletonActor.of(witness, "witness"));
    Shop.start(system);
  }

  private static Behavior<String> witness(Path file, int node) {
    return Behaviors.withTimers(
        timers -> {
          timers.startTimerWithFixedDelay(
              node + " " + UUID.randomUUID() + "\n", Duration.ZERO, Duration.ofMillis(20));
          return Behaviors.receiveMessage(
              line -> {
                Files.writeString(file, line, CREATE, APPEND);
                return Behaviors.same();
              });
        });
  }
}
