package shop;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.lock.Locks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Runs the sample shop together with a job that every node tries to run about once a second under a
 * shared lock. The job appends the lock's fencing token as a line to the file named by the setting
 * {@code shop.tokens}.
 */
public final class LockingShop {
  private LockingShop() {}

  public static void main(String[] args) {
    var system = ActorSystem.create(Behaviors.empty(), "shop");
    var file = Path.of(system.settings().config().getString("shop.tokens"));
    Shop.start(system);
    var locks = Locks.start(system, ClusterRaft.get(system).init("locks", Locks::stateMachine));
    Source.tick(Duration.ZERO, Duration.ofSeconds(1), "job")
        .mapAsync(
            1,
            name ->
                locks
                    .withLock(name, Shop.TIMEOUT, lock -> append(file, lock.token()))
                    .exceptionally(notGranted -> file))
        .runWith(Sink.ignore(), system);
  }

  private static CompletionStage<Path> append(Path file, long token) {
    try {
      return CompletableFuture.completedStage(
          Files.writeString(file, token + "\n", CREATE, APPEND));
    } catch (IOException e) {
      return CompletableFuture.failedStage(e);
    }
  }
}
