package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The clocks and the timer of the machine on which an actor system runs. Code that the simulator
 * runs uses them in place of the JDK's, so that a seed determines a run, and so that Pekko's {@code
 * ManualTime} moves them. Thread-safe.
 */
public interface SystemClock {
  SystemClock JDK = new SystemClock() {};

  /** Gives an actor system the clock of a simulated machine. */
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

  /** Whether a test moves the clocks in jumps, with Pekko's {@code ManualTime}. */
  default boolean isManual() {
    return false;
  }

  /** The monotonic clock, in nanoseconds. */
  default long nanoTime() {
    return System.nanoTime();
  }

  /** Microseconds since 1970. It may be wrong, and may jump: prefer {@code ClusterClock}. */
  default long wallMicros() {
    return EpochMicros.now();
  }

  /** Like {@link CompletableFuture#orTimeout}, whose timer outlives the actor system. */
  default <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
    return future.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }
}
