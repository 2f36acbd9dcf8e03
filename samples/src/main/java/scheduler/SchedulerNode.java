package scheduler;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.LockException;
import io.pekkoraft.lock.Locks;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node of the job scheduler. All three nodes run this program. */
public final class SchedulerNode {
  private static final Logger LOG = LoggerFactory.getLogger(SchedulerNode.class);

  private SchedulerNode() {}

  public static void main(String[] args) {
    start(ActorSystem.create(Behaviors.empty(), "scheduler", ConfigFactory.load("scheduler")));
  }

  /** Starts the groups and the worker, and returns the group of the jobs. */
  static RaftGroup start(ActorSystem<?> system) {
    var lockGroup = ClusterRaft.get(system).init("locks", Locks::stateMachine);
    var locks = Locks.start(system, lockGroup);

    var jobs = ClusterRaft.get(system).init("jobs", Jobs::new);
    jobs.spawnWhileLeader("reporter", term -> Reporter.create(term, jobs, Reporter::log));
    new Worker(system, locks, RaftClient.start(jobs)).run();
    announce(locks, "node-" + system.settings().config().getString("NODE"));
    return jobs;
  }

  /**
   * Holds a lock for as long as the node lives, so that the others can see whether it does. A
   * shutdown reports the lock as lost. The job then ends, and withLock releases the lock.
   */
  static void announce(Locks locks, String name) {
    locks
        .withLock(
            name,
            lock -> {
              LOG.info("Holding {} with token {}.", name, lock.token());
              return lock.lost();
            })
        .whenComplete((loss, failure) -> {
          var cause = failure == null ? loss : failure;
          LOG.warn(cause.getMessage());
          if (cause instanceof LockException e && e.reason() != LockException.Reason.CLOSED) {
            announce(locks, name);
          }
        });
  }
}
