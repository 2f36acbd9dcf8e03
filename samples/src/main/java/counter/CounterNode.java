package counter;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.lock.Locks;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node that increments a shared counter under a lock. All three nodes run this program. */
public final class CounterNode {
  private static final Logger LOG = LoggerFactory.getLogger(CounterNode.class);

  private CounterNode() {}

  public static void main(String[] args) {
    var system = ActorSystem.create(Behaviors.empty(), "counter", ConfigFactory.load("counter"));

    var lockGroup = ClusterRaft.get(system).init("locks", Locks::stateMachine);
    var locks = Locks.start(system, lockGroup);

    var counter = ClusterRaft.get(system).init("counter", FencedCounter::new);
    lockGroup.spawnWhileLeader("reporter", term -> Reporter.create(term, counter));
    new Worker(system, locks, RaftClient.start(counter)).run();
    announce(system, locks);
  }

  /** Holds a lock for as long as the node lives, so that the others can see whether it does. */
  private static void announce(ActorSystem<?> system, Locks locks) {
    var name = "node-" + system.settings().config().getString("NODE");
    locks
        .acquire(name)
        .thenCompose(
            lock -> {
              LOG.info("Holding {} with token {}.", name, lock.token());
              return lock.lost();
            })
        .thenAccept(
            loss -> {
              LOG.warn(loss.getMessage());
              announce(system, locks);
            });
  }
}
