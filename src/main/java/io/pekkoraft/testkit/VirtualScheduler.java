package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import java.util.Objects;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.actor.AbstractScheduler;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.event.LoggingAdapter;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;

/**
 * A Pekko scheduler that runs in the virtual time of a simulation. The file {@code simulation.conf}
 * installs this scheduler in the actor system of each simulated node. Delays are measured on the
 * node's own clock, which may drift.
 */
final class VirtualScheduler extends AbstractScheduler {
  private static final double MAX_FREQUENCY_HZ = 1e6;

  private final Node node;

  /**
   * Creates the scheduler of the simulated node that is currently starting. Pekko calls this
   * constructor by reflection.
   */
  public VirtualScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
    node =
        Objects.requireNonNull(
            World.currentNode(), "VirtualScheduler works only in a simulated node.");
  }

  @Override
  // The deprecated method must be implemented, because it is abstract in the superclass.
  @SuppressWarnings("deprecation")
  public Cancellable schedule(
      FiniteDuration initial, FiniteDuration interval, Runnable task, ExecutionContext executor) {
    return node.schedule(initial.toNanos(), Math.max(1, interval.toNanos()), task, executor);
  }

  @Override
  public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext executor) {
    return node.schedule(delay.toNanos(), 0, task, executor);
  }

  @Override
  public double maxFrequency() {
    return MAX_FREQUENCY_HZ;
  }
}
