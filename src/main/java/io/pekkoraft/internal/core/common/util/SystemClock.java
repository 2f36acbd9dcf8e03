package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The monotonic clock, the wall clock and the timeout facility of the machine on which an actor
 * system runs.
 *
 * <p>The test kit's simulator runs nodes on simulated machines with virtual time. Code that can run
 * there normally bases its decisions on this interface instead of the JDK's clocks, so that a
 * simulation is repeatable. The two clocks also follow Pekko's {@code ManualTime} in tests. Outside
 * the single-threaded simulator, implementations are thread-safe.
 */
public interface SystemClock {
  SystemClock JDK = new SystemClock() {};

  /** An actor system setup that provides the clock of a simulated machine. */
  final class Provided extends Setup {
    private final SystemClock clock;

    public Provided(SystemClock clock) {
      this.clock = clock;
    }
  }

  static SystemClock of(ActorSystem<?> system) {
    return system
        .settings()
        .setup()
        .get(Provided.class)
        .map(setup -> setup.clock)
        .or(() -> ManualClock.of(system))
        .orElse(JDK);
  }

  /** Returns true if a test advances this clock in jumps with Pekko's {@code ManualTime}. */
  default boolean isManual() {
    return false;
  }

  /** Returns the time of the monotonic clock, in nanoseconds. */
  default long nanoTime() {
    return System.nanoTime();
  }

  /**
   * Returns the machine's wall-clock time in microseconds since 1970. This time may be wrong and
   * may jump, so prefer {@code ClusterClock}, which checks the time against the clocks of the other
   * nodes.
   */
  default long wallMicros() {
    return EpochMicros.now();
  }

  /**
   * Fails {@code future} if it has not completed within {@code timeout}, and returns the future.
   * The default implementation calls {@link CompletableFuture#orTimeout}, whose timer keeps working
   * after the actor system has terminated.
   */
  default <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
    return future.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }
}
