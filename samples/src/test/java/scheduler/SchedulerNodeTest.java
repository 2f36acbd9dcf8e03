package scheduler;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.Locks;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

/** Tests the lock with which a node announces itself, in the simulator. */
class SchedulerNodeTest {
  @Test
  void aNodeThatShutsDownReleasesItsLockBeforeItExpires() {
    Simulation.of(Locks::stateMachine)
        .overSeeds(
            2,
            cluster -> {
              var clients = new ArrayList<Locks>();
              cluster.runInEachProcess(
                  process -> {
                    process.startStreams();
                    var group = RaftGroup.of(process.system(), process.group(), cluster.peers());
                    clients.add(Locks.start(process.system(), group));
                  });
              cluster.await("the clients have started", () -> clients.size() == 3);
              SchedulerNode.announce(clients.get(0), "node-1");
              cluster.runFor(Duration.ofSeconds(2));
              assertEquals(1, contenders(cluster, clients.get(1)));

              clients.get(0).close();
              cluster.runFor(Duration.ofSeconds(2));

              assertEquals(0, contenders(cluster, clients.get(1)));
            });
  }

  private static int contenders(Cluster cluster, Locks locks) {
    var contenders = locks.contenders("node-1").toCompletableFuture();
    cluster.await("the group has answered", contenders::isDone);
    return contenders.join().size();
  }
}
